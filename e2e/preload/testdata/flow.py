"""Two steps of a flow use one preloaded table. The argument is a folder for notes."""
import os
import sys

from gostorm import Topology, preload, spout, stream


@preload
def squares():
    with open(os.path.join(sys.argv[1], "loads"), "a") as file:
        print(os.getpid(), file=file)
    return {n: n * n for n in range(100)}


@spout(outputs=["n"])
def numbers():
    yield from ([n] for n in range(100))


class Squares(Topology):
    shown = (stream(numbers).filter(lambda n: n in squares()).shuffle()
             .peek(lambda n: print(n, squares()[n])).parallelism(3))
