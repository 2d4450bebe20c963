public import Base

extension FlagSet {
  /// Prepares arguments that are written for Docker's parser: `-ft` becomes `-f -t`. With
  /// `hasCommand`, the first operand is an image, and the remaining arguments are its command.
  public func split(dockerArguments: [String], hasCommand: Bool) -> (
    own: [String], command: [String]
  ) {
    let switches = flags.filter { $0.kind == .boolean }.compactMap(\.letter)
    let others = flags.filter { $0.kind != .boolean }
    let takingValues = others.map { "--\($0.name)" } + others.compactMap(\.letter).map { "-\($0)" }
    var (own, rest) = ([String](), dockerArguments[...])
    while var argument = rest.popFirst() {
      while let letter = switches.first(where: { argument.hasPrefix("-\($0)") }),
        argument.dropFirst(2).first?.isLetter == true
      {
        own.append("-\(letter)")
        argument = "-" + argument.dropFirst(2)
      }
      own.append(argument)
      if takingValues.contains(argument), let value = rest.popFirst() { own.append(value) }
      if hasCommand, !argument.hasPrefix("-") { break }
    }
    return (own, Array(rest))
  }
}
