public import Base
import NetworkModel
import Objects

/// Reads the values of ingress-nginx annotations, and records which were read and which are
/// invalid.
struct AnnotationReader {
  var annotations: [String: String]
  /// The annotations of the class, which replace invalid values.
  var inherited: [String: String] = [:]
  private(set) var handled: Set<String> = []
  var errors: [String] = []
  /// The variables that the snippets define.
  var variables: Set<String> = []

  init(annotations: [String: String]) { self.annotations = annotations }

  static let prefix = "nginx.ingress.kubernetes.io/"

  /// Returns the value without marking the annotation as read.
  subscript(name: String) -> String? { annotations[Self.prefix + name].map { String($0.trimmed) } }

  /// Returns nil if the annotation is absent or empty, or if it is invalid and not inherited.
  mutating func readValue<Value>(_ name: String, _ expected: String, _ parse: (String) -> Value?)
    -> Value?
  {
    handled.insert(Self.prefix + name)
    guard let text = annotations[Self.prefix + name]?.trimmed, !text.isEmpty else { return nil }
    if let value = parse(String(text)) { return value }
    errors.append("\(Self.prefix)\(name) must be \(expected)")
    return inherited[Self.prefix + name].flatMap { parse(String($0.trimmed)) }
  }

  mutating func readText(
    _ name: String, _ expected: String = "one line of text",
    where isValid: (String) -> Bool = { _ in true }
  ) -> String? {
    readValue(name, expected) { RouteFilter.isHeaderValue($0) && isValid($0) ? $0 : nil }
  }

  mutating func readChoice(_ name: String, _ choices: [String]) -> String? {
    readValue(name, "one of " + choices.joined(separator: ", ")) { text in
      choices.first { $0.lowercased() == text.lowercased() }
    }
  }

  mutating func readBool(_ name: String) -> Bool? {
    readChoice(name, ["true", "false", "on", "off"]).map { $0 == "true" || $0 == "on" }
  }

  mutating func readInteger(_ name: String, in range: ClosedRange<Int64>) -> Int64? {
    readValue(name, "a number from \(range.lowerBound) to \(range.upperBound)") {
      Int64($0).flatMap { range.contains($0) ? $0 : nil }
    }
  }

  mutating func readSeconds(_ name: String) -> Int64? {
    readValue(name, "a number of seconds") {
      Int32($0.removingSuffix("s") ?? $0).flatMap { $0 > 0 ? Int64($0) : nil }
    }
  }

  mutating func readList<Value>(_ name: String, of expected: String, _ parse: (String) -> Value?)
    -> [Value]?
  {
    readValue(name, "a comma-separated list of \(expected)") { text in
      let items = text.split(byte: ",").map { String($0.trimmed) }.filter { !$0.isEmpty }
      let values = items.compactMap(parse)
      return values.count == items.count ? values : nil
    }
  }

  mutating func readRanges(_ name: String) -> [IPRange]? {
    readList(name, of: "IP addresses or CIDRs", IPRange.init(rangeOrAddress:))
  }

  /// Reads one line that may contain variables.
  mutating func readTemplate(
    _ name: String, _ expected: String = "one line of text",
    where isValid: (String) -> Bool = { _ in true }
  ) -> String? {
    let custom = variables
    return readText(name, "\(expected), with only supported variables") {
      isValid($0) && NginxVariables.firstUnknown(in: $0, custom: custom) == nil
    }
  }

  /// Reads a URL or a path that may contain variables.
  mutating func readURLTemplate(_ name: String) -> String? {
    readTemplate(name, "a URL or path without spaces") {
      $0.utf8.allSatisfy { (0x21...0x7E).contains($0) }
    }
  }

  /// Reads `NAME` or `NAMESPACE/NAME`.
  mutating func readReference(_ name: String, to kind: Kind, in namespace: String) -> ObjectKey? {
    readValue(name, "the name of a \(kind.name) in the namespace of the Ingress") {
      let name = $0.removingPrefix(namespace + "/") ?? $0
      return name.contains(byte: "/") ? nil : PodConfigSources.key(kind, name, in: namespace)
    }
  }
}

extension IPRange {
  /// Parses a CIDR or a single address.
  public init?(rangeOrAddress text: String) {
    guard let range = IPRange(text) ?? IPAddress(text).map(IPRange.init(only:)) else { return nil }
    self = range
  }
}
