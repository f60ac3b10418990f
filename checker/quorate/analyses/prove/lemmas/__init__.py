"""Which lemmas does a proof lack?"""
