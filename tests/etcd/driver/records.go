// The JSON form of a step, in the library's own terms.
package main

import (
	"encoding/json"

	pb "go.etcd.io/etcd/raft/raftpb"
)

type step struct {
	Kind      string     `json:"kind"`
	Server    uint64     `json:"server"`
	Message   *message   `json:"message,omitempty"`
	ReadIndex uint64     `json:"read_index,omitempty"`
	Sent      []*message `json:"sent"`
	After     state      `json:"after"`
}

type config struct {
	Voters   []uint64 `json:"voters"`
	Outgoing []uint64 `json:"outgoing"`
	Learners []uint64 `json:"learners"`
}

type entry struct {
	Term    uint64  `json:"term"`
	IsEmpty bool    `json:"is_empty"`
	Config  *config `json:"config"`
}

type message struct {
	Type    string  `json:"type"`
	From    uint64  `json:"from"`
	To      uint64  `json:"to"`
	Term    uint64  `json:"term"`
	LogTerm uint64  `json:"log_term"`
	Index   uint64  `json:"index"`
	Commit  uint64  `json:"commit"`
	Reject  bool    `json:"reject"`
	Hint    uint64  `json:"hint"`
	Context string  `json:"context"`
	Entries []entry `json:"entries"` // of an append, or of a snapshot
	Config  config  `json:"config"`  // of a snapshot
}

type state struct {
	Term       uint64  `json:"term"`
	Vote       uint64  `json:"vote"`
	Role       string  `json:"role"`
	Commit     uint64  `json:"commit"`
	Compacted  uint64  `json:"compacted"`
	Transferee uint64  `json:"transferee"`
	Log        []entry `json:"log"` // including the compacted entries
	Applied    []entry `json:"applied"`
	Config     config  `json:"config"`
}

func describeConfig(c pb.ConfState) config {
	clone := func(ids []uint64) []uint64 { return append([]uint64{}, ids...) }
	return config{clone(c.Voters), clone(c.VotersOutgoing), clone(c.Learners)}
}

func describeEntry(e pb.Entry) entry {
	result := entry{Term: e.Term, IsEmpty: len(e.Data) == 0}
	if e.Type == pb.EntryConfChangeV2 {
		must(json.Unmarshal(changeIn(e).Context, &result.Config))
	}
	return result
}

func appendEntries(described []entry, entries []pb.Entry) []entry {
	for _, e := range entries {
		described = append(described, describeEntry(e))
	}
	return described
}

func snapshotEntries(snapshot pb.Snapshot) []entry {
	entries := []entry{}
	if snapshot.Data != nil {
		must(json.Unmarshal(snapshot.Data, &entries))
	}
	return entries
}

func describeMessage(m pb.Message) *message {
	return &message{
		Type:    m.Type.String(),
		From:    m.From,
		To:      m.To,
		Term:    m.Term,
		LogTerm: m.LogTerm,
		Index:   m.Index,
		Commit:  m.Commit,
		Reject:  m.Reject,
		Hint:    m.RejectHint,
		Context: string(m.Context),
		Entries: appendEntries(snapshotEntries(m.Snapshot), m.Entries),
		Config:  describeConfig(m.Snapshot.Metadata.ConfState),
	}
}

func describeServer(s *server) state {
	status := s.BasicStatus()
	snapshot, _ := s.disk.Snapshot()
	return state{
		Term:       status.Term,
		Vote:       status.Vote,
		Role:       status.RaftState.String(),
		Commit:     status.Commit,
		Compacted:  s.disk.compacted(),
		Transferee: status.LeadTransferee,
		Log:        appendEntries(snapshotEntries(snapshot)[:s.disk.compacted()], s.disk.entries()),
		Applied:    s.applied,
		Config:     describeConfig(s.config),
	}
}
