public import PromQL
public import Regex

/// One step that changes the labels of a target or a series, as Prometheus' `relabel_config` does.
public struct Relabeling: Equatable, Sendable {
  public let action: Action
  public var sourceLabels: [String] = []
  public var separator = ";"
  public var targetLabel = ""
  public var replacement = "$1"
  private let regex: AnchoredRegex

  /// The raw values are the actions' names in Prometheus.
  public enum Action: String, CaseIterable, Sendable {
    case replace, keep, drop, lowercase, uppercase
    case keepEqual = "keepequal"
    case dropEqual = "dropequal"
    case labelMap = "labelmap"
    case labelDrop = "labeldrop"
    case labelKeep = "labelkeep"

    public var needsTargetLabel: Bool {
      [.replace, .lowercase, .uppercase, .keepEqual, .dropEqual].contains(self)
    }
  }

  /// The error for labels that grow too large. Each relabeling can double their size.
  public struct LabelsTooLargeError: Error, CustomStringConvertible {
    /// The maximum total size of the labels. It must fit the annotations of a pod and of its
    /// Service, which become labels and may have 256 KiB each.
    private static let bytesMax = 1 << 20
    private static let labelsMax = 1000

    public var description: String {
      "relabeling exceeds the limit of \(Self.labelsMax) labels or 1 MiB"
    }

    fileprivate static func check(bytes: Int) throws(LabelsTooLargeError) {
      guard bytes <= bytesMax else { throw LabelsTooLargeError() }
    }

    fileprivate static func check(_ labels: Labels) throws(LabelsTooLargeError) {
      guard labels.pairs.count <= labelsMax else { throw LabelsTooLargeError() }
      try check(bytes: labels.byteCount)
    }
  }

  private struct AnchoredRegex: Equatable {
    let text: String
    let pattern: CapturingPattern

    func matches(_ value: String) -> Bool {
      pattern.expandTemplateForFirstMatch("", in: value) != nil
    }

    /// Fills the template with the groups of the match. Returns nil if the value does not match.
    func expand(_ template: String, in value: String) throws(LabelsTooLargeError) -> String? {
      try LabelsTooLargeError.check(bytes: template.count { $0 == "$" } * value.utf8.count)
      return pattern.expandTemplateForFirstMatch(template, in: value)
    }

    static func == (left: Self, right: Self) -> Bool { left.text == right.text }
  }

  /// `regex` must match the entire value.
  public init(_ action: Action, regex: String = "(.*)") throws(PatternError) {
    self.action = action
    self.regex = AnchoredRegex(text: regex, pattern: try CapturingPattern("^(?:\(regex))$"))
  }

  /// Returns false if the target or the series is to be dropped.
  fileprivate func apply(to labels: inout Labels) throws(LabelsTooLargeError) -> Bool {
    let parts = sourceLabels.map { labels[$0] }
    try LabelsTooLargeError.check(
      bytes: parts.reduce(0) { $0 + $1.utf8.count + separator.utf8.count })
    let source = parts.joined(separator: separator)
    switch action {
    case .keep: return regex.matches(source)
    case .drop: return !regex.matches(source)
    case .keepEqual: return source == labels[targetLabel]
    case .dropEqual: return source != labels[targetLabel]
    case .lowercase: labels[targetLabel] = source.lowercased()
    case .uppercase: labels[targetLabel] = source.uppercased()
    case .replace:
      guard let name = try regex.expand(targetLabel, in: source), name.isLabelName else { break }
      labels[name] = try regex.expand(replacement, in: source) ?? ""
    case .labelMap:
      for pair in labels.pairs {
        let name = try regex.expand(replacement, in: pair.name)
        if let name, name.isLabelName { labels[name] = pair.value }
        try LabelsTooLargeError.check(labels)
      }
    case .labelDrop, .labelKeep:
      for pair in labels.pairs where regex.matches(pair.name) == (action == .labelDrop) {
        labels[pair.name] = ""
      }
    }
    try LabelsTooLargeError.check(labels)
    return true
  }
}

extension Labels {
  /// Returns the labels after all steps, or nil if one of them drops the target or the series.
  public func relabeled(by steps: [Relabeling]) throws(Relabeling.LabelsTooLargeError) -> Labels? {
    var labels = self
    for step in steps {
      guard try step.apply(to: &labels) else { return nil }
    }
    return labels
  }
}
