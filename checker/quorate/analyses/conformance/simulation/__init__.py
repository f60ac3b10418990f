"""Real asyncio code, run again and again with other accidents each time."""
