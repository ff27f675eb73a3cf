"""gstorm starts this program for a Python topology:

    python3 .../boot.py describe FILE [--component NAME]... [--class C] [--env E] [--name N] [-- ARGS]
    python3 .../boot.py task     FILE  --component NAME     [--class C] [--env E] [--name N] [-- ARGS]
    python3 .../boot.py preload  FILE [--component NAME]    [--class C] [--env E] [--name N] [-- ARGS]

The topology's file is loaded as a module of its own, so `__name__ == "__main__"` is false in it. Any Python 3 can parse this
file, so that a version that is too old gets the message below.
"""
import gc
import os
import sys

if sys.version_info < (3, 9):
    sys.exit("gstorm needs Python 3.9 or later, this is Python %d.%d" % sys.version_info[:2])



def main() -> None:
    collects = gc.isenabled()
    gc.disable()  # see Main.run
    here = os.path.dirname(os.path.abspath(__file__))
    if sys.path[0] != here:  # with PYTHONSAFEPATH Python doesn't add it
        sys.path.insert(0, here)

    from gstorm_boot.bytecode import cache_bytecode

    cache_bytecode(here)

    from gstorm_boot.streams import Streams

    streams = Streams.take(sys.argv[1] if len(sys.argv) > 1 else "")  # before any other code can print

    from gstorm_boot.main import Main

    Main(sys.argv[1:], streams, here).run(collects)


if __name__ == "__main__":  # false in processes that multiprocessing starts
    main()
