/// The flags of one command, in Go's syntax: `--name value`, `--name=value`, `-name value` or a
/// letter (`-w json`, `-w=json`), with defaults from environment variables.
///
/// Declare the flags, and then call `parse`. The command line overrides the environment, which
/// overrides the declared default.
public struct FlagSet: Sendable {
  public enum Kind: Hashable, Sendable {
    case text
    /// A Boolean flag. `--name` alone means true, and an explicit value must follow `=`.
    case boolean
    /// A signed 64-bit number in decimal.
    case integer
    /// A duration in Go's notation, such as `5s`, `100ms` or `1h30m`.
    case duration
    /// A flag that may be given several times. All values are kept, in order.
    case repeated
  }

  public struct Flag: Sendable {
    public let name: String
    public let letter: Character?
    public let kind: Kind
    public let defaultText: String
    public let help: String
  }

  /// The command as the user types it, for the usage text: `keelson store get`.
  public let command: String
  /// The operands in the usage line, such as `<key> [range_end]`.
  public let operands: String
  let environmentPrefixes: [String]
  public private(set) var flags: [Flag] = []

  /// `environmentPrefixes` are in order of precedence. With `ETCD_`, `--data-dir` defaults to
  /// `ETCD_DATA_DIR`.
  public init(command: String, operands: String = "", environmentPrefixes: [String] = []) {
    self.command = command
    self.operands = operands
    self.environmentPrefixes = environmentPrefixes
  }

  /// Adds a flag. `defaultText` is its default as a user would write it, or empty for none.
  public mutating func declare(
    _ name: String, letter: Character? = nil, _ kind: Kind, default defaultText: String = "",
    help: String
  ) {
    precondition(find(name) == nil, "flag declared twice")
    precondition(letter == nil || find(letter: letter) == nil, "letter declared twice")
    if !defaultText.isEmpty, !kind.accepts(defaultText) {
      preconditionFailure("default of --\(name) is not \(kind.expectedValue)")
    }
    flags.append(Flag(name: name, letter: letter, kind: kind, defaultText: defaultText, help: help))
  }

  /// Reads `arguments`; flags and operands may be mixed, and `--` ends the flags.
  public func parse(
    _ arguments: [String], environment: [String: String] = [:]
  ) throws(FlagError) -> FlagValues {
    var values = FlagValues(declared: flags)
    var rest = arguments[...]
    while let argument = rest.popFirst() {
      if argument == "--" {
        values.operands += rest
        break
      }
      guard argument.hasPrefix("-"), argument != "-" else {
        values.operands.append(argument)
        continue
      }
      if let switches = combinedBooleanFlags(argument) {
        for flag in switches { try values.set(flag, to: "true", from: .commandLine) }
        continue
      }
      let (flag, attached) = try resolveFlag(argument)
      guard let value = attached ?? (flag.kind == .boolean ? "true" : rest.popFirst()) else {
        throw .missingValue(flag: flag.name, expected: flag.kind.expectedValue)
      }
      try values.set(flag, to: value, from: .commandLine)
    }
    try applyEnvironment(from: environment, into: &values)
    return values
  }

  public var usage: String {
    var text = "Usage: \(command) [flags]"
    if !operands.isEmpty { text += " \(operands)" }
    text += "\n"
    if !flags.isEmpty { text += "\nFlags:\n" }
    for flag in flags {
      var names = flag.letter.map { "  -\($0), " } ?? "      "
      names += "--\(flag.name)"
      if flag.kind != .boolean { names += " \(flag.kind.placeholder)" }
      let gap = max(1, 42 - names.count)
      text += names + String(repeating: " ", count: gap) + flag.help
      if !flag.defaultText.isEmpty && flag.defaultText != "false" {
        text += " (default \(flag.defaultText))"
      }
      text += "\n"
    }
    return text
  }

  /// Returns the environment variables for a flag, in order of precedence.
  public func environmentNames(of name: String) -> [String] {
    let upper = String(name.uppercased().map { $0 == "-" ? "_" : $0 })
    return environmentPrefixes.map { $0 + upper }
  }

  private func applyEnvironment(
    from environment: [String: String], into values: inout FlagValues
  ) throws(FlagError) {
    for flag in flags where !values.isGiven(flag.name) {
      for variable in environmentNames(of: flag.name) {
        guard let value = environment[variable], !value.isEmpty else { continue }
        try values.set(flag, to: value, from: .environment(variable))
        break
      }
    }
  }

  private func find(_ name: String) -> Flag? {
    flags.first { $0.name == name }
  }

  private func find(letter: Character?) -> Flag? {
    flags.first { $0.letter == letter }
  }

  /// The boolean flags of an argument such as `-it`, or nil if it has another form.
  private func combinedBooleanFlags(_ argument: String) -> [Flag]? {
    let letters = argument.dropFirst()
    let switches = letters.compactMap { find(letter: $0) }.filter { $0.kind == .boolean }
    return switches.count == letters.count && find(String(letters)) == nil ? switches : nil
  }

  /// Returns the flag that `argument` (which starts with `-`) names, and the value after its `=`.
  private func resolveFlag(_ argument: String) throws(FlagError) -> (Flag, String?) {
    let dashes = argument.hasPrefix("--") ? 2 : 1
    let body = argument.dropFirst(dashes)
    let parts = body.split(atFirst: "=")
    let name = parts?.before ?? body
    let attached = parts.map { String($0.after) }
    if dashes == 1, let letter = name.first, let flag = find(letter: letter) {
      if name.count == 1 { return (flag, attached) }
      // `-wjson`: the value directly follows the letter.
      if find(String(name)) == nil, flag.kind != .boolean {
        return (flag, String(body.dropFirst()))
      }
    }
    if let flag = find(String(name)) { return (flag, attached) }
    let nearest = SpellingSuggester.nearest(to: String(name), among: flags.map(\.name))
    throw .unknown(flag: String(argument.prefix(dashes)) + name, nearest: nearest)
  }
}
