"""The version of this library. The gstorm binary that starts it needs the same version."""

VERSION = "0.5.0"
