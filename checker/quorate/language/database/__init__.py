"""A database in a model: a method under `@transaction` is cut at its statements into ordinary actions.

What the author writes:
    declarations.py     what a class body says: `Postgres`, `table`, `@transaction`
    query_parser.py      `self.jobs.filter(...).first()` as a `TableQuery`
    normalize.py        each statement on a line of its own; what Python cannot mean is refused
    properties.py   queries in properties
How it becomes steps:
    split_transaction.py      a method as steps; program_points.py has where it stands, live_locals.py what it remembers
    steps.py        all steps of a method
    statements/writer.py   the step of a statement; statements/templates.py has what all have in common, statements/row_locks.py who waits for whom,
                    statements/inserts.py new rows
    transactions.py what all steps share: what a client sees, COMMIT, ROLLBACK
    variables.py    tables, what is not committed yet, and what each client remembers
    build.py        all of it as parts of a class
What a database system does:
    dialects/isolation.py    in what levels of isolation differ
    dialects/postgres.py     those of PostgreSQL; dialects/serializable.py is what its strictest one needs
    dialects/sqlite.py       those of SQLite, and its one writer; another system gets a file of its own beside it
    dialects/innodb.py       those of MySQL and MariaDB: innodb_indexes.py has which rows are looked at, innodb_locks.py who waits for
                    whom, statements/innodb.py the steps, whose text is in statements/innodb_templates.py
    foreign_keys.py   foreign keys
"""
