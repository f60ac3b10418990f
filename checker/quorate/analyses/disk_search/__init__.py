"""External-memory model checking (`--store`): a resumable breadth-first search with its states on disk.

Local threads or cluster workers share the work. Start reading at `explore`, then `external_bfs`.
"""
