"""The version of the package. The build reads it from this file."""

__version__ = "0.14.0"
