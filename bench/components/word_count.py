"""The components of the word count on gstorm's own library."""
import os
from collections import Counter

from gostorm import Bolt, ListState, MapState, Spout, State, bolt

with open(os.path.join(os.path.dirname(__file__), "sentences.txt"), encoding="utf-8") as file:
    SENTENCES = file.read().splitlines()


class Sentences(Spout):
    """Emits the sentences in turn until it is stopped, each with an id."""

    outputs = ["sentence"]

    def initialize(self, conf, ctx):
        self.n = 0

    def next_tuple(self):
        self.emit([SENTENCES[self.n % len(SENTENCES)]], tup_id=self.n)
        self.n += 1


class DatedSentences(Sentences):
    """Emits each sentence with its time, a millisecond after the one before it."""

    outputs = ["sentence", "at"]
    event_time = "at"

    def next_tuple(self):
        self.emit([SENTENCES[self.n % len(SENTENCES)], 1_500_000_000_000 + self.n], tup_id=self.n)
        self.n += 1


@bolt(outputs=["word"])
def Split(sentence):
    for word in sentence.split():
        yield [word]


class Count(Bolt):
    """Counts the words, and says at its end how many there were."""

    outputs = ["word", "count"]

    def initialize(self, conf, ctx):
        self.counts = Counter()

    def process(self, word):
        self.counts[word] += 1

    def cleanup(self):
        for word, count in self.counts.items():
            self.emit([word, count])


class KeptCount(Bolt):
    """Counts the words, and keeps the counts as state."""

    count = State(int)

    def process(self, word):
        self.count += 1


class UpdateList(Bolt):
    """Keeps the last names in a list."""

    entries = ListState()

    def process(self, name, size):
        self.entries.append(name)
        if len(self.entries) > size:
            self.entries.popleft()


class UpdateMap(Bolt):
    """Counts the names in a map."""

    entries = MapState(default=int)

    def process(self, name, size):
        self.entries[name] += 1


@bolt(outputs=["sentence"])
def Pass(sentence):
    """Hands on what it gets."""
    return [sentence]
