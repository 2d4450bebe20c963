import Base

extension Labels {
  /// The labels without the metric name, which most operations drop because a computed value is no
  /// longer that metric.
  public var withoutName: Labels {
    var labels = self
    labels[Self.metricName] = ""
    return labels
  }

  /// Writes the labels as Prometheus does in messages: `{__name__="up", job="api"}`.
  public var selectorText: String {
    "{" + pairs.map { "\($0.name)=\(GoStringFormatting.quoted($0.value))" }.joined(separator: ", ")
      + "}"
  }

  /// Returns whether a label name needs no quotes. A metric name may also contain colons.
  public static func isValidUnquoted(name: String, allowsColons: Bool = false) -> Bool {
    name.utf8.first?.isDigit == false
      && name.utf8.allSatisfy { $0.isWordPart || (allowsColons && $0 == UInt8(ascii: ":")) }
  }
}

extension UInt8 {
  var isWordPart: Bool { isDigit || isLetter || self == UInt8(ascii: "_") }
}
