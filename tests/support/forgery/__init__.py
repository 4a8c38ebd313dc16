"""Altered records and signatures, which an audit must refuse."""
