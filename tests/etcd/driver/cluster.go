// The schedule: a network that loses, duplicates and reorders, and random timeouts, restarts and requests.
package main

import (
	"encoding/json"
	"math/rand"
	"strconv"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

// A run stays within these bounds, because a model's types are finite.
const (
	maxTerm      = 15
	maxLog       = 15
	maxInTransit = 12 // between steps
	maxEvents    = 15 // reads, and restarts
)

type cluster struct {
	settings
	random                 *rand.Rand
	output                 *json.Encoder
	servers                []*server
	network                []pb.Message
	steps, reads, restarts int
	isAtBound              bool
}

func newCluster(options settings, output *json.Encoder) *cluster {
	c := &cluster{settings: options, output: output, random: rand.New(rand.NewSource(options.Seed))}
	var config pb.ConfState
	for id := 1; id <= c.Servers; id++ {
		config.Voters = append(config.Voters, uint64(id))
	}
	for _, id := range config.Voters {
		s := &server{id: id, disk: disk{raft.NewMemoryStorage(), config}}
		c.servers = append(c.servers, s)
		s.start(options)
		c.record(s, step{Kind: "start"})
	}
	return c
}

func (c *cluster) run(steps int) {
	for c.steps < steps && !c.isAtBound {
		s := c.anyServer()
		switch {
		case len(c.network) > maxInTransit:
			c.lose()
		case len(c.network) > 0 && c.chance(55):
			c.networkStep()
		case c.chance(30):
			c.storageStep(s)
		case s.BasicStatus().RaftState == raft.StateLeader:
			c.leaderStep(s)
		default:
			c.followerStep(s)
		}
	}
}

func (c *cluster) chance(percent int) bool { return c.random.Intn(100) < percent }

func (c *cluster) anyServer() *server { return c.servers[c.random.Intn(len(c.servers))] }

func (c *cluster) takeMessage() pb.Message {
	k := c.random.Intn(len(c.network))
	m := c.network[k]
	c.network = append(c.network[:k], c.network[k+1:]...)
	return m
}

func (c *cluster) lose() {
	m := c.takeMessage()
	if m.Type == pb.MsgSnap {
		c.servers[m.From-1].ReportSnapshot(m.To, raft.SnapshotFailure)
	}
	c.record(c.servers[m.From-1], step{Kind: "lose", Message: describeMessage(m)})
}

func (c *cluster) networkStep() {
	if c.chance(12) {
		c.lose()
		return
	}
	m := c.takeMessage()
	s := c.servers[m.To-1]
	kind := "receive"
	if c.chance(5) {
		kind = "duplicate"
		c.network = append(c.network, m, m)
	} else if s.Step(m) == raft.ErrStepPeerNotFound {
		kind = "lose"
	}
	c.finish(s, step{Kind: kind, Message: describeMessage(m)})
}

func (c *cluster) storageStep(s *server) {
	switch {
	case c.chance(5) && c.restarts < maxEvents:
		c.restarts++
		s.forget(c.Forget)
		s.start(c.settings)
		c.finish(s, step{Kind: "restart"})
	case len(s.unapplied) > 0:
		s.applyNext()
		c.finish(s, step{Kind: "apply"})
	case s.compact(uint64(c.random.Intn(2))):
		c.finish(s, step{Kind: "compact"})
	}
}

func (c *cluster) followerStep(s *server) {
	if c.chance(4) {
		must(s.Campaign())
		c.finish(s, step{Kind: "campaign"})
	} else if c.chance(40) {
		// Time passes, without the library's own random timeout, which has no seed.
		s.TickQuiesced()
	}
}

func (c *cluster) leaderStep(s *server) {
	switch {
	case c.chance(35):
		// A leader may refuse a proposal, which then changes nothing.
		_ = s.Propose([]byte("x"))
		c.finish(s, step{Kind: "propose"})
	case c.Membership != "fixed" && c.chance(50):
		c.proposeChange(s)
		c.finish(s, step{Kind: "propose"})
	case c.chance(10):
		s.TransferLeader(c.anyServer().id)
		c.finish(s, step{Kind: "transfer"})
	case c.chance(50) && c.mayRead(s):
		c.reads++
		s.readTerm = s.BasicStatus().Term
		s.ReadIndex([]byte(strconv.Itoa(c.reads)))
		c.finish(s, step{Kind: "read"})
	default:
		s.Tick()
		c.finish(s, step{Kind: "tick"})
	}
}

// mayRead is false if the library would queue the read: the model has one read per leader, which begins at once.
func (c *cluster) mayRead(s *server) bool {
	status := s.BasicStatus()
	committedTerm, _ := s.disk.Term(status.Commit)
	return c.reads < maxEvents && s.readTerm != status.Term && committedTerm == status.Term
}

// finish records a step, and takes the steps that cannot wait.
func (c *cluster) finish(s *server, taken step) {
	c.record(s, taken)
	// The library counts an entry as applied after Advance, and its rules for membership changes rely on that.
	for len(s.unapplied) > 0 && (c.Membership != "fixed" || len(s.confirmed) > 0) {
		s.applyNext()
		c.record(s, step{Kind: "apply"})
	}
	for _, read := range s.confirmed {
		s.readTerm = 0
		c.record(s, step{Kind: "answer", ReadIndex: read.Index})
	}
	s.confirmed = nil
}

func (c *cluster) record(s *server, taken step) {
	taken.Sent = []*message{}
	for _, m := range s.persist() {
		c.network = append(c.network, m)
		taken.Sent = append(taken.Sent, describeMessage(m))
	}
	taken.Server = s.id
	taken.After = describeServer(s)
	must(c.output.Encode(taken))
	c.steps++
	c.isAtBound = c.isAtBound || taken.After.Term == maxTerm || len(taken.After.Log) == maxLog
}
