"""Measures the CPU time of the library and the component per tuple, without a host.

    python adapters/python/tests/speed/measure.py                         # all components
    python adapters/python/tests/speed/measure.py Split --than OTHER/lib  # one, beside another copy of the library

A process of the component reads prepared input, as a busy host writes it, and records the CPU time of each frame. Its output is
dropped. The result is the lower quartile of the frames, in microseconds per tuple, because other work on the machine makes a frame
slower and never faster. With --than, the two libraries take turns. The median of the rounds is printed.
"""
from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tempfile
from statistics import median, quantiles

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.dirname(HERE))

from support.host import BATCHES, context  # noqa: E402

LIB = os.path.join(HERE, "..", "..", "lib")
WORD_COUNT = os.path.join(HERE, "..", "..", "..", "..", "bench", "components", "word_count.py")
FLOW = os.path.join(os.path.dirname(WORD_COUNT), "flow.py")
OWN = os.path.join(HERE, "components.py")
STREAMPARSE = os.path.join(HERE, "for_streamparse.py")
FEATURES = {**BATCHES, "features": [*BATCHES["features"], "level", "end", "state"]}
FRAME = 200  # tuples
SPOUT_IDS = 1 << 31  # see spout_task.py

with open(os.path.join(os.path.dirname(WORD_COUNT), "sentences.txt"), encoding="utf-8") as file:
    SENTENCES = [[line] for line in file.read().splitlines()]
WORDS = [[word] for sentence, in SENTENCES for word in sentence.split()]
FOREIGN = [['der Fluß fließt über die Brücke und "rauscht" leise']]
ROWS = [[f"name {i}", i, i / 7] for i in range(100)]
ORDER = ["user", "n", "amount", "at"]
ORDERS = [[f"user {i}", i, f"{i}.50", f"2026-01-01T09:00:{i % 60:02}Z"] for i in range(100)]
ORDER_TYPES = {"amount": "DECIMAL", "at": "TIMESTAMP"}

# name: file, fields of the input (None: a spout), tuples of the input, fields of the output. Inputs are grouped by their first field.
COMPONENTS = {
    "Split": (WORD_COUNT, ["sentence"], SENTENCES, ["word"]),
    "sentences.flat_map_word": (FLOW, ["sentence"], SENTENCES, ["word"]),
    "capitals.flat_map_word_filter_map_word": (OWN, ["line"], SENTENCES, ["word"]),
    "capitals.map_sentence_size": (OWN, ["line"], SENTENCES, ["sentence", "size"]),
    "capitals.persistent_aggregate_n": (OWN, ["line"], WORDS, ["line", "n"]),
    "Emits": (OWN, ["sentence"], SENTENCES, ["word"]),
    "Foreign": (OWN, ["sentence"], FOREIGN, ["word"]),
    "Pass": (WORD_COUNT, ["sentence"], SENTENCES, ["sentence"]),
    "Count": (WORD_COUNT, ["word"], WORDS, ["word", "count"]),
    "Kept": (OWN, ["word"], WORDS, ["word", "count"]),
    "Running": (OWN, ["word"], WORDS, ["word", "count"]),
    "KeptRunning": (OWN, ["word"], WORDS, ["word", "count"]),
    "KeptTotals": (OWN, ["name", "n", "share"], ROWS, ["n", "name", "count", "total"]),
    "Three": (OWN, ["name", "n", "share"], ROWS, ["name", "n", "share"]),
    "Orders": (OWN, ORDER, ORDERS, ORDER),
    "ParsedOrders": (OWN, ORDER, ORDERS, ORDER),
    "TypedOrders": (OWN, ORDER, ORDERS, ORDER),
    "Gather": (OWN, ["word"], WORDS, ["count"]),
    "Later": (OWN, ["word"], WORDS, ["word"]),
    "Words": (STREAMPARSE, ["line"], SENTENCES, ["word"]),
    "Totals": (STREAMPARSE, ["word"], WORDS, ["word", "count"]),
    "Sentences": (WORD_COUNT, None, [], ["sentence"]),
    "Lines": (OWN, None, [], ["line"]),
    "Source": (STREAMPARSE, None, [], ["line"]),
}

# name: the key of the last step of a flow's bolt, and the number of its steps. gstorm tells them to the task; see spec/flows.md.
STEPS = {
    "sentences.flat_map_word": ("sentences flat_map word 1 in Words 3", 1),
    "capitals.flat_map_word_filter_map_word": ("capitals flat_map word filter map word 1 in Steps 3", 3),
    "capitals.map_sentence_size": ("capitals map sentence size 1 in Steps 3", 1),
    "capitals.persistent_aggregate_n": ("capitals group_by line persistent_aggregate n 1 in Steps 3", 1),
}


def frames(name, count, pid):
    """Yields the input of the process: the handshake, then count frames."""
    _, fields, values, outputs = COMPONENTS[name]
    inputs = {"source": fields} if fields else {}
    known = set()  # the keys whose states the process has
    types = {"inputs": {"source": {"default": ORDER_TYPES}}, "outputs": {"default": ORDER_TYPES}}
    conf = {"gstorm.types": types} if name.startswith("Typed") else {}
    yield {"pidDir": None, "conf": conf, "context": context(name, inputs, {"default": outputs}, None, (fields or ())[:1]),
           "gstorm": FEATURES}
    for first in range(1, count * FRAME + 1, FRAME):
        if fields:
            batch = [values[number % len(values)] for number in range(first, first + FRAME)]
            yield {"first": first, "comp": "source", "stream": "default", "task": 1, "batch": batch}
            asked = {key for key, *_ in batch} - known
            if (name.startswith("Kept") or "persistent" in name) and asked:
                known |= asked
                yield {"command": "values", "values": [{} for _ in asked]}
        else:  # which also acks the tuples of the previous frame
            acks = [pid * SPOUT_IDS + number for number in range(first - FRAME, first)] if first > 1 else []
            yield {"command": "next", "id": "", "n": FRAME, "acks": acks}


def micros(name, lib, count, python):
    """Runs one process, and returns its CPU time per tuple."""
    with tempfile.NamedTemporaryFile("r") as numbers:
        command = [python, os.path.join(HERE, "timed_task.py"), lib, numbers.name, "task", COMPONENTS[name][0], "--component", name]
        env = dict(os.environ)
        if name in STEPS:
            last, steps = STEPS[name]
            env["GSTORM_STEPS"] = json.dumps({"last": last, "steps": [{"source": "source", "emits": COMPONENTS[name][3]}] * steps})
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, env=env)
        process.communicate(b"".join(json.dumps(frame, separators=(",", ":")).encode() + b"\nend\n"
                                     for frame in frames(name, count, process.pid)))
        if process.returncode:
            sys.exit(f"measuring stops, because the process of {name} with {lib} has exited with status {process.returncode}, so that "
                     "its times are incomplete. Its error is above: correct that and measure again.")
        times = [int(line) for line in numbers]
    return quantiles(times[len(times) // 10:], n=4)[0] / FRAME / 1000  # without the first frames, which are slower


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("components", nargs="*", metavar="COMPONENT", help=", ".join(COMPONENTS))
    parser.add_argument("--than", metavar="LIB", help="compare with another copy of adapters/python/lib")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--frames", type=int, default=300, help=f"per process, of {FRAME} tuples")
    parser.add_argument("--python", default=sys.executable)
    options = parser.parse_args()
    for name in options.components:
        if name not in COMPONENTS:
            parser.error(f"there is no component {name}, only {', '.join(COMPONENTS)}")
    libs = [os.path.abspath(lib) for lib in (options.than, LIB) if lib]
    for name in options.components or COMPONENTS:
        rounds = [[micros(name, lib, options.frames, options.python) for lib in libs] for _ in range(options.rounds)]
        times = " -> ".join(f"{median(times):.2f}" for times in zip(*rounds))
        ratio = f"  {median(times[0] / times[-1] for times in rounds):.2f} times as fast" if options.than else ""
        print(f"{name:11} {times} us{ratio}", flush=True)


if __name__ == "__main__":
    main()
