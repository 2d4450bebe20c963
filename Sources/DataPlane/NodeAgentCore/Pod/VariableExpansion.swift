/// The variables of one container, and the expansion of `$(NAME)` within a size limit.
///
/// References and `envFrom` multiply their input, so every string counts against the limit.
struct VariableExpansion {
  /// All definitions in order. The last one of a name takes effect.
  private(set) var variables: [EnvironmentVariable] = []
  private var values: [String: String] = [:]
  private let bytesMax: Int
  private var usedBytes = 0

  /// The longest argument or `NAME=value` that execve(2) accepts.
  static let stringBytesMax = (128 << 10) - 1
  /// The limit for all arguments and variables of a container: ARG_MAX with the default stack size.
  private static let containerBytesMax = 2 << 20
  private static let podBytesMax = 16 << 20
  /// The bytes that the kernel adds to the size of each string: a pointer and a terminating zero.
  private static let overheadBytes = 9

  init(containerCount: Int = 1) {
    bytesMax = min(Self.containerBytesMax, Self.podBytesMax / max(1, containerCount))
  }

  /// Starts with variables that have already been counted against the limit.
  init(_ known: [EnvironmentVariable], containerCount: Int = 1) {
    self.init(containerCount: containerCount)
    variables = known
    for variable in known { values[variable.name] = variable.value }
  }

  mutating func defineVariable(_ name: String, _ value: String, field: String) throws(PodError) {
    let bytes = name.utf8.count + 1 + value.utf8.count
    guard bytes <= Self.stringBytesMax else { throw Self.tooLongError(field) }
    try countAgainstLimit(bytes: bytes, field: field)
    variables.append(EnvironmentVariable(name, value))
    values[name] = value
  }

  mutating func removeDuplicates() {
    var seen: Set<String> = []
    variables = variables.reversed().filter { seen.insert($0.name).inserted }.reversed()
  }

  mutating func countAgainstLimit(bytes: Int, field: String) throws(PodError) {
    usedBytes += bytes + Self.overheadBytes
    guard usedBytes > bytesMax else { return }
    throw .invalid(
      field: field,
      expected: "at most \(bytesMax) bytes of environment variables and arguments in this "
        + "container: mount large values as a volume")
  }

  mutating func expand(all arguments: [String], field: String) throws(PodError) -> [String] {
    try arguments.map { argument throws(PodError) in
      let text = try expand(argument, field: field)
      try countAgainstLimit(bytes: text.utf8.count, field: field)
      return text
    }
  }

  /// Expands references as defined for core/v1 Container.command: an unknown reference stays
  /// unchanged, and `$$` is one `$`. `onEmpty` receives the name of each unknown or empty variable.
  func expand(
    _ text: String, field: String, onEmpty: (String) -> Void = { _ in }
  ) throws(PodError) -> String {
    var output = ""
    var rest = text[...].utf8
    // Without this bound, each unclosed reference would search the rest of the text.
    let lastClose = rest.lastIndex(of: UInt8(ascii: ")")) ?? rest.startIndex
    while output.utf8.count <= Self.stringBytesMax,
      let dollar = rest.firstIndex(of: UInt8(ascii: "$"))
    {
      output += Substring(rest[..<dollar])
      rest = rest[dollar...].dropFirst()
      if rest.first == UInt8(ascii: "("), dollar < lastClose,
        let end = rest.firstIndex(of: UInt8(ascii: ")"))
      {
        let name = String(Substring(rest[..<end].dropFirst()))
        if values[name]?.isEmpty != false { onEmpty(name) }
        output += values[name] ?? "$(\(name))"
        rest = rest[end...].dropFirst()
      } else {
        output += "$"
        if rest.first == UInt8(ascii: "$") { rest = rest.dropFirst() }
      }
    }
    output += Substring(rest)
    guard output.utf8.count <= Self.stringBytesMax else { throw Self.tooLongError(field) }
    return output
  }

  private static func tooLongError(_ field: String) -> PodError {
    .invalid(
      field: field,
      expected: "less than 128 KiB after expansion (a Linux limit): mount large values as a volume")
  }
}
