"""Does a real program do what its model allows?"""
