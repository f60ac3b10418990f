"""What is known of a design, its promises and its tests, and what is not?"""
