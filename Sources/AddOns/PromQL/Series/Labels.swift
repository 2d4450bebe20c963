/// The labels that name one series. The metric's name is the label `__name__`.
///
/// As in Prometheus, a label whose value is empty is the same as none.
public struct Labels: Hashable, Comparable, Sendable {
  /// The labels, sorted by name. Names are unique, and no value is empty.
  public private(set) var pairs: [Pair] = []

  public static let metricName = "__name__"

  public struct Pair: Hashable, Sendable {
    public var name: String
    public var value: String
  }

  /// If two pairs have the same name, the later one wins.
  public init(_ pairs: some Sequence<(String, String)>) {
    for (name, value) in pairs { self[name] = value }
  }

  /// The value of a label, or an empty string if it is missing. Setting an empty string removes the
  /// label.
  public subscript(name: String) -> String {
    get { pairs.first { $0.name == name }?.value ?? "" }
    set {
      let index = pairs.firstIndex { $0.name >= name } ?? pairs.count
      if index < pairs.count, pairs[index].name == name { pairs.remove(at: index) }
      if !newValue.isEmpty { pairs.insert(Pair(name: name, value: newValue), at: index) }
    }
  }

  public var byteCount: Int { pairs.reduce(0) { $0 + $1.name.utf8.count + $1.value.utf8.count } }

  /// Orders series as Prometheus lists them.
  public static func < (left: Labels, right: Labels) -> Bool {
    left.pairs.lexicographicallyPrecedes(right.pairs) { ($0.name, $0.value) < ($1.name, $1.value) }
  }
}

extension Labels: ExpressibleByDictionaryLiteral {
  public init(dictionaryLiteral pairs: (String, String)...) { self.init(pairs) }
}
