"""What does an edit change in what a model does?"""
