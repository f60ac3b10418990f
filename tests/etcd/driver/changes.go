// Random membership changes. The library logs a change, and the model the configuration that results from it.
// Each change therefore carries the expected result as its context.
package main

import (
	"encoding/json"

	pb "go.etcd.io/etcd/raft/raftpb"
)

func changeIn(e pb.Entry) (change pb.ConfChangeV2) {
	must(change.Unmarshal(e.Data))
	return change
}

func without(ids []uint64, removed uint64) []uint64 {
	rest := []uint64{}
	for _, id := range ids {
		if id != removed {
			rest = append(rest, id)
		}
	}
	return rest
}

// toggle removes a voter, or adds a server that is none.
func toggle(result *config, id uint64) pb.ConfChangeSingle {
	if rest := without(result.Voters, id); len(rest) < len(result.Voters) {
		result.Voters = rest
		return pb.ConfChangeSingle{Type: pb.ConfChangeRemoveNode, NodeID: id}
	}
	result.Voters = append(result.Voters, id)
	result.Learners = without(result.Learners, id)
	return pb.ConfChangeSingle{Type: pb.ConfChangeAddNode, NodeID: id}
}

func (c *cluster) proposeChange(leader *server) {
	var change pb.ConfChangeV2
	result := describeConfig(leader.config)
	id := c.anyServer().id
	_, isMember := leader.Status().Progress[id]
	switch {
	case len(result.Outgoing) > 0:
		// An empty change leaves the joint configuration.
		result.Outgoing = []uint64{}
	case !isMember && c.chance(50):
		result.Learners = append(result.Learners, id)
		change.Changes = []pb.ConfChangeSingle{{Type: pb.ConfChangeAddLearnerNode, NodeID: id}}
	case c.Membership == "single":
		change.Changes = []pb.ConfChangeSingle{toggle(&result, id)}
	default:
		result.Outgoing = leader.config.Voters
		change.Transition = pb.ConfChangeTransitionJointExplicit
		change.Changes = []pb.ConfChangeSingle{toggle(&result, id), toggle(&result, 1+id%uint64(c.Servers))}
	}
	if len(result.Voters) > 0 {
		change.Context, _ = json.Marshal(result)
		_ = leader.ProposeConfChange(change)
	}
}
