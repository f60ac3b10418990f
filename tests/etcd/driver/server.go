// The application around the library: a disk, a state machine and the loop over Ready.
package main

import (
	"encoding/json"
	"io"
	"log"
	"math"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

// A disk starts with a configuration and an empty log, so its indexes are those of the model.
type disk struct {
	*raft.MemoryStorage
	firstConfig pb.ConfState
}

func (d disk) InitialState() (pb.HardState, pb.ConfState, error) {
	state, config, err := d.MemoryStorage.InitialState()
	if len(config.Voters) == 0 {
		config = d.firstConfig
	}
	return state, config, err
}

func (d disk) compacted() uint64 {
	first, _ := d.FirstIndex()
	return first - 1
}

func (d disk) entries() []pb.Entry {
	last, _ := d.LastIndex()
	entries, _ := d.Entries(d.compacted()+1, last+1, math.MaxUint64)
	return entries
}

type server struct {
	*raft.RawNode
	id        uint64
	disk      disk
	config    pb.ConfState
	applied   []entry // the state machine
	unapplied []pb.Entry
	confirmed []raft.ReadState
	readTerm  uint64 // the term of the pending read, or 0
}

func (s *server) start(options settings) {
	snapshot, _ := s.disk.Snapshot()
	s.loadStateMachine(snapshot)
	s.readTerm = 0
	node, err := raft.NewRawNode(&raft.Config{
		ID:              s.id,
		Storage:         s.disk,
		Applied:         snapshot.Metadata.Index,
		ElectionTick:    4,
		HeartbeatTick:   1,
		MaxSizePerMsg:   40, // about three entries
		MaxInflightMsgs: 3,
		PreVote:         options.PreVote,
		CheckQuorum:     options.CheckQuorum,
		Logger:          &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	must(err)
	s.RawNode = node
}

func (s *server) loadStateMachine(snapshot pb.Snapshot) {
	s.applied = snapshotEntries(snapshot)
	s.unapplied = nil
	_, s.config, _ = s.disk.InitialState()
}

// persist stores what the library has changed, and returns the messages that may then be sent.
func (s *server) persist() (messages []pb.Message) {
	for s.HasReady() {
		ready := s.Ready()
		if !raft.IsEmptySnap(ready.Snapshot) {
			must(s.disk.ApplySnapshot(ready.Snapshot))
			s.loadStateMachine(ready.Snapshot)
		}
		must(s.disk.Append(ready.Entries))
		if !raft.IsEmptyHardState(ready.HardState) {
			must(s.disk.SetHardState(ready.HardState))
		}
		s.unapplied = append(s.unapplied, ready.CommittedEntries...)
		s.confirmed = append(s.confirmed, ready.ReadStates...)
		messages = append(messages, ready.Messages...)
		s.Advance(ready)
	}
	return messages
}

func (s *server) applyNext() {
	next := s.unapplied[0]
	s.unapplied = s.unapplied[1:]
	s.applied = append(s.applied, describeEntry(next))
	if next.Type == pb.EntryConfChangeV2 {
		s.config = *s.ApplyConfChange(changeIn(next))
	}
}

// compact snapshots the state machine, and keeps the last `kept` of its entries in the log.
func (s *server) compact(kept uint64) bool {
	data, _ := json.Marshal(s.applied)
	index := uint64(len(s.applied))
	if _, err := s.disk.CreateSnapshot(index, &s.config, data); err != nil {
		return false
	}
	return s.disk.Compact(index-kept) == nil
}

// forget leaves the disk as if the vote, or the last entry, had never been written.
func (s *server) forget(what string) {
	state, _, _ := s.disk.InitialState()
	entries := s.disk.entries()
	if what == "vote" {
		state.Vote = raft.None
	}
	if n := len(entries); what == "entry" && n > 1 && entries[n-1].Index > state.Commit {
		// Writing an entry again deletes those after it.
		must(s.disk.Append(entries[n-2 : n-1]))
	}
	must(s.disk.SetHardState(state))
}
