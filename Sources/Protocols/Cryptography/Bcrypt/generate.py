"""Writes BlowfishState.generated.swift: Blowfish starts with the hexadecimal digits of pi."""

from pathlib import Path

WORDS = 18 + 4 * 256
GUARD_BITS = 64


def arctangent_of_inverse(number: int, one: int) -> int:
    total, power, divisor = 0, one // number, 1
    while power:
        total += power // divisor if divisor % 4 == 1 else -(power // divisor)
        power //= number * number
        divisor += 2
    return total


def fraction_of_pi() -> str:
    """Returns the digits behind the point, by Machin's formula."""
    one = 1 << (32 * WORDS + GUARD_BITS)
    pi = 16 * arctangent_of_inverse(5, one) - 4 * arctangent_of_inverse(239, one)
    return format(pi >> GUARD_BITS, "x")[1:]


def main() -> None:
    digits = fraction_of_pi()
    lines = "\\\n".join("  " + digits[start:start + 96] for start in range(0, len(digits), 96))
    Path(__file__).with_name("BlowfishState.generated.swift").write_text(
        "// Written by Bcrypt/generate.py. Do not edit.\n\n"
        "/// The initial subkeys and S-boxes of Blowfish, in hexadecimal.\n"
        f'let blowfishStateDigits = """\n{lines}\n  """\n')


if __name__ == "__main__":
    main()
