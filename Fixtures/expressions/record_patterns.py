"""Records what RE2 makes of random patterns: where they first match in random texts, or that it refuses them.

    python3 record_patterns.py SEED COUNT > patterns.jsonl

It needs PyPI's google-re2. Each line is [pattern, null] or [pattern, [[text, [start, end] or null], ...]], with
offsets in bytes. The committed file has seed 1 and 1,500 patterns, by google-re2 1.1. The tests read the file that
$KEELSON_PATTERNS names instead, if it is set.
"""

import json
import random
import sys

import re2

LETTERS = "aaabbbcABk01_- .\né\u212aß\u1e9eσςΣ€😀"
ATOMS = [*"aaabbbcAk0_- éßσ€😀", ".", "^", "$", r"\A", r"\z", r"\b", r"\d", r"\D", r"\s", r"\S", r"\w", r"\W", r"\.",
         r"\n", r"\x61", r"\x{e9}", r"\141", r"\0", r"\pL", r"\PL", r"\p{Lu}", r"\p{^Ll}", r"\pS", r"\p{Any}", r"\Qa.\E",
         "(?i)", "(?m)", "(?s)", "(?U)", "(?-i)", "()", "{", "a{,2}", "}", "]"]
ITEMS = [*"abcA0_ é€k", "a-c", "A-Z", "0-9", "à-ÿ", r"\d", r"\W", r"\s", r"\pL", r"\P{Lu}", "[:alpha:]", "[:^digit:]",
         "[:punct:]", "-", r"\]", r"\n", "^", "["]
OPERATORS = ["*", "+", "?", "*?", "+?", "??", "{2}", "{0}", "{1,}", "{0,2}", "{2,3}?", "{2,}?"]
DAMAGE = [*"()[]*+?\\|{", "{3,2}", "{1001}", "{01}", "(?", "(?=", "(?i-)", "(?P<>", r"\1", r"\8", r"\x1", r"\x{110000}", r"\y",
          r"\p{Nope}", "[b-a]", "[[:nope:]]", "{40}{40}", "(a{40}){40}"]


def pattern(depth):
    kind = random.random()
    if depth == 0 or kind < 0.2:
        return random.choice(ATOMS)
    if kind < 0.3:
        return "[" + random.choice(["", "", "^"]) + "".join(random.choices(ITEMS, k=random.randint(1, 3))) + "]"
    if kind < 0.6:
        return "".join(pattern(depth - 1) for _ in range(random.randint(2, 3)))
    if kind < 0.7:
        return pattern(depth - 1) + "|" + random.choice(["", pattern(depth - 1), pattern(depth - 1)])
    if kind < 0.8:
        return random.choice(ATOMS) + random.choice(OPERATORS)
    opening = random.choice(["(", "(", "(?:", "(?i:", "(?sm:", f"(?P<n{random.randrange(10**6)}>"])
    return opening + pattern(depth - 1) + ")" + random.choice(["", *OPERATORS])


def record(text):
    options = re2.Options()
    options.log_errors = False
    try:
        compiled = re2.compile(text.encode(), options)
    except re2.error:
        return None
    samples = ["".join(random.choices(LETTERS, k=random.randint(0, 8))) for _ in range(4)]
    return [[sample, (match := compiled.search(sample.encode())) and match.span()] for sample in samples]


random.seed(int(sys.argv[1]))
for _ in range(int(sys.argv[2])):
    text = pattern(3)
    if random.random() < 0.15:
        place = random.randint(0, len(text))
        text = text[:place] + random.choice(DAMAGE) + text[place:]
    print(json.dumps([text, record(text)], ensure_ascii=False, separators=",:"))
