import Base

/// Divides a Service's new connections among groups of its pods, regardless of the size of each
/// group.
///
/// A Service requests this with an annotation such as `track: stable=95, canary=5`. The weights are
/// stored in the Service's record, so they all change atomically.
public struct TrafficWeights: Hashable, Sendable, CustomStringConvertible {
  /// Pods with the same value of this label are a group.
  public var label: String
  /// The weight of each group, 0...100. Only the proportions matter.
  public var byGroup: [String: UInt8]

  public static let annotation = "keelson.dev/weights"

  public init(label: String, byGroup: [String: UInt8]) {
    self.label = label
    self.byGroup = byGroup
  }

  /// Parses the annotation's value. Returns nil if it is invalid.
  public init?(_ text: String) {
    let halves = text.filter { !$0.isWhitespace }.split(byte: ":")
    guard halves.count == 2 else { return nil }
    self.init(label: String(halves[0]), byGroup: [:])
    for entry in halves[1].split(byte: ",") {
      let sides = entry.split(byte: "=")
      guard sides.count == 2, let weight = UInt8(sides[1]), weight <= 100,
        byGroup.updateValue(weight, forKey: String(sides[0])) == nil
      else { return nil }
    }
    if byGroup.isEmpty { return nil }
  }

  public var description: String {
    "\(label): " + byGroup.sorted(by: <).map { "\($0)=\($1)" }.joined(separator: ", ")
  }
}

extension TrafficWeights: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    label = try reader.read()
    let groups: [String] = try reader.read()
    byGroup = [:]
    for group in groups { byGroup[group] = try UInt8(from: &reader) }
  }

  func write(to writer: inout RecordWriter) {
    let sorted = byGroup.sorted(by: <)
    writer.write(label)
    writer.write(sorted.map(\.key))
    for (_, weight) in sorted { writer.write(weight) }
  }
}
