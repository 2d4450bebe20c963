#!/usr/bin/env perl
# Writes Scripts.generated.swift from the Unicode tables that come with Perl:
#
#     perl generate_scripts.pl > Scripts.generated.swift
use strict;
use Text::Wrap;
use Unicode::UCD 'charscripts';

my ($scripts, $version) = (charscripts(), Unicode::UCD::UnicodeVersion());
$Text::Wrap::columns = 100;
$Text::Wrap::unexpand = 0;
my @words = map {
    $_, map { sprintf '%x-%x', @$_[0, 1] } @{ $scripts->{$_} }
} sort keys %$scripts;
my $table = wrap('    ', '    ', "@words");
print <<"END";
// Written by generate_scripts.pl from Scripts.txt of Unicode $version
// (https://www.unicode.org/license.txt).
// swift-format-ignore-file

extension UnicodeScripts {
  /// Each script's name is followed by its ranges of scalars, in hexadecimal.
  static let text = """
$table
    """
}
END
