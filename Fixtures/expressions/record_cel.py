"""Records what Google's CEL for C++ makes of random expressions.

    python3 record_cel.py SEED COUNT > cel.jsonl

It needs PyPI's cel-expr-python. Each line is [expression, outcome]. The outcome is "refused" by the compiler, "failed"
when it ran, or a value: [type, content]. The committed file has seed 1 and 1,500 expressions, by cel-expr-python 0.1.4.
The tests read the file that $KEELSON_EXPRESSIONS names instead, if it is set.

The expressions keep to what that program and Go's, which Kubernetes has, agree on. So they never order NaN, or numbers of two
types, mix types in a list, make texts of doubles, end a substring at the text's end, or depend on the order of a map.
"""

import json
import random
import struct
import sys

from cel_expr_python import cel
from cel_expr_python.ext import ext_optional, ext_strings

LITERALS = {
    "int": ["0", "1", "2", "3", "7", "(-1)", "(-5)", "0x1F", "9223372036854775807", "(-9223372036854775808)", "4294967296"],
    "uint": ["0u", "1u", "2u", "10u", "18446744073709551615u", "9223372036854775808u"],
    "double": ["0.5", "1.0", "2.5", "(-3.75)", "1e3", ".25", "1e18", "6.02e23"],
    "bool": ["true", "false"],
    "string": ["''", "'a'", "'ab'", '"aab"', "'a,b,,c'", "' A b '", "'12'", "'-7'", "'äß€😀'", r"'\x41\u00e4\n'", r"r'\d'", "\"\"\"'\"\"\""],
    "bytes": ["b''", "b'ab'", r"b'\xff\001'", "b'ä'"],
    "duration": ["duration('0s')", "duration('90m')", "duration('-1.5h')", "duration('1h2m3.004s')"],
    "timestamp": ["timestamp('2020-02-29T23:59:58.5Z')", "timestamp('1969-12-31T20:00:00-03:30')", "timestamp('2100-03-01T00:00:00Z')"],
    "list<int>": ["[1, 2, 3]", "[0]", "[2, 2, 0, 5,]"], "list<string>": ["['a', 'b']", "['']"],
    "map<string,int>": ["{'a': 1, 'ab': 0}", "{'12': 12}"], "optional<int>": ["optional.of(4)", "[1][?3]"],
}
ORDERED = ["int", "uint", "double", "bool", "string", "bytes", "duration", "timestamp"]
# Each form has its operands' types between dollars. A loop binds x to an int, or s to a string.
FORMS = {
    "int": [*(f"($int$ {sign} $int$)" for sign in "+-*/%"), "(-($int$))", "size($string$)", "$bytes$.size()", "size($list<int>$)",
            "$map<string,int>$.size()", "$list<int>$[$int$]", "$map<string,int>$[$string$]", "$map<string,int>$.a", "int($uint$)",
            "int($double$)", "int(string($int$))", "int($timestamp$)", "$optional<int>$.orValue($int$)", "$optional<int>$.value()",
            "$string$.indexOf('a')", "$string$.lastIndexOf('b')", "$duration$.getHours()", "$duration$.getSeconds()",
            *(f"$timestamp$.get{part}({zone})" for part in ["FullYear", "Month", "Date", "DayOfWeek", "DayOfYear", "Hours", "Milliseconds"]
              for zone in [random.Random(part).choice(["", "'UTC'", "'+05:30'", "'-11:00'"])])],
    "uint": [*(f"($uint$ {sign} $uint$)" for sign in "+-*/%"), "uint($int$)", "uint(string($uint$))"],
    "double": [*(f"($double$ {sign} $double$)" for sign in "+-*"), "($double$ / 3.0)", "(-($double$))", "double($int$)", "double($uint$)"],
    "bool": [*(f"(${kind}$ {sign} ${kind}$)" for kind in ORDERED for sign in random.Random(kind).sample(["<", "<=", ">", ">="], 2)),
             *(f"(${kind}$ {sign} ${kind}$)" for kind in LITERALS for sign in [random.Random(kind).choice(["==", "!="])]),
             *["($bool$ && $bool$)", "($bool$ || $bool$)", "($bool$ || $bool$ && $bool$)", "(!($bool$))"] * 3,
             "(dyn($int$) == $uint$)", "(dyn($int$) == $string$)", "($int$ in $list<int>$)", "($string$ in $map<string,int>$)",
             "has($map<string,int>$.ab)", "$string$.contains($string$)", "$string$.startsWith($string$)", "$string$.endsWith($string$)",
             "$string$.matches('^a+b|[0-9]')", "$optional<int>$.hasValue()", "(type($int$) == int)", "(type(dyn($uint$)) == type($int$))",
             *(f"$list<int>$.{name}(x, $bool$)" for name in ["all", "exists", "exists_one"]), "$map<string,int>$.all(s, $bool$)"],
    "string": ["($string$ + $string$)", "string($int$)", "string($uint$)", "string($bytes$)", "$string$.lowerAscii()",
               "$string$.upperAscii()", "$string$.trim()", "$string$.replace('a', $string$)", "$string$.replace('ab', $string$, 1)",
               "$string$.substring(1)", "($string$ + 'xyz').substring(1, 2)", "$string$.charAt(1)", "$list<string>$.join($string$)",
               "$list<string>$[$int$]"],
    "bytes": ["($bytes$ + $bytes$)", "bytes($string$)"],
    "duration": ["($duration$ + $duration$)", "($duration$ - $duration$)", "($timestamp$ - $timestamp$)"],
    "timestamp": ["($timestamp$ + $duration$)", "($timestamp$ - $duration$)"],
    "list<int>": ["[$int$, $int$]", "($list<int>$ + $list<int>$)", "$list<int>$.map(x, $int$)", "$list<int>$.filter(x, $bool$)",
                  "$list<int>$.map(x, $bool$, $int$)", "$list<string>$.map(s, $int$)", "[?$optional<int>$, $int$]"],
    "list<string>": ["[$string$]", "$string$.split(',')", "$string$.split('a', 2)", "$list<int>$.map(x, $string$)"],
    "map<string,int>": ["{$string$: $int$}", "{'a': $int$, ?'ab': $optional<int>$}"],
    "optional<int>": ["optional.of($int$)", "optional.ofNonZeroValue($int$)", "$list<int>$[?$int$]", "$map<string,int>$.?ab",
                      "$optional<int>$.or($optional<int>$)", "$optional<int>$.optMap(x, $int$)"],
}


def expression(kind, depth, variables):
    if random.random() < 0.01:
        # No overload takes these operands.
        return random.choice(["(1 + 1u)", "('a' < 1)", "size(1)", "(1 ? 2 : 3)", "(true ? 2 : 'a')", "nobody", "(1).a", "(1 in ['a'])"])
    if depth == 0 or random.random() < 0.15:
        own = [name for name in variables if (name, kind) in [("x", "int"), ("s", "string")]]
        return random.choice(own if own and random.random() < 0.7 else LITERALS[kind])
    form = random.choice([*FORMS[kind], f"($bool$ ? ${kind}$ : ${kind}$)"])
    parts = form.split("$")
    for index in range(1, len(parts), 2):
        bound = [name for name in "xs" if any(f"({name}," in text for text in parts[:index:2])]
        parts[index] = expression(parts[index], depth - 1, variables + bound)
    return "".join(parts)


def plain(value):
    if isinstance(value, dict):
        return ["map", sorted([key, plain(item)] for key, item in value.items())]
    if isinstance(value, list):
        return ["list", [plain(item) for item in value]]
    if isinstance(value, float):
        return ["double", struct.pack(">d", value).hex()]
    if isinstance(value, bytearray):
        return ["bytes", value.hex()]
    return [{bool: "bool", int: "number", str: "string"}[type(value)], str(value).lower() if isinstance(value, bool) else str(value)]


def outcome(text):
    try:
        compiled = ENVIRONMENT.compile(text)
    except RuntimeError:
        return "refused"
    result = compiled.eval()
    return "failed" if str(result.type()) == "ERROR" else plain(result.plain_value())


ENVIRONMENT = cel.NewEnv(extensions=[ext_optional.ExtOptional(), ext_strings.ExtStrings()])
random.seed(int(sys.argv[1]))
for _ in range(int(sys.argv[2])):
    text = expression(random.choice([kind for kind in LITERALS if kind not in ("duration", "timestamp", "optional<int>")]
                                    + ["bool", "int"] * 3), 3, [])
    print(json.dumps([text, outcome(text)], ensure_ascii=False, separators=",:"))
