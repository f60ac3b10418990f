// Command driver runs a cluster of etcd's Raft library in one process under seeded faults.
// It prints the run's settings, and then one JSON line for each step.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"os"
)

type settings struct {
	Seed        int64  `json:"seed"`
	Servers     int    `json:"servers"`
	PreVote     bool   `json:"pre_vote"`
	CheckQuorum bool   `json:"check_quorum"`
	Membership  string `json:"membership"`
	Forget      string `json:"forget"`
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	var s settings
	flag.Int64Var(&s.Seed, "seed", 0, "determines the size, the options and the schedule")
	flag.StringVar(&s.Membership, "membership", "fixed", "fixed, single or joint")
	flag.StringVar(&s.Forget, "forget", "", "a planted bug: do not persist the vote, or the last entry")
	steps := flag.Int("steps", 200, "the length of the run")
	flag.Parse()
	s.Servers = 3 + int(s.Seed%3)
	s.PreVote = s.Seed&1 != 0
	s.CheckQuorum = s.Seed&2 != 0

	output := bufio.NewWriter(os.Stdout)
	// A planted bug can make the library panic, and the steps before that are still printed.
	defer output.Flush()
	encoder := json.NewEncoder(output)
	must(encoder.Encode(s))
	newCluster(s, encoder).run(*steps)
}
