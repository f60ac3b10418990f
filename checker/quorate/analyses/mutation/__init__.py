"""Would the properties notice a mistake in the model?"""
