"""The commands, renderers and schemas of the extensions, in folders named like those of `quorate.extensions`.

Read `quorate_reports.extension_table` first: it lists the places where they attach.
"""
