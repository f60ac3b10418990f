"""Command-line support for running an external-memory search on a cluster. See `dask_cluster.py`."""
