"""Building blocks of the HTML reports and the interactive explorer. Read `traces` first."""
