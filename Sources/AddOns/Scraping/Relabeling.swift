public import Regex
public import Series

/// One step that changes the labels of a target or a series, as Prometheus' `relabel_config` does.
public struct Relabeling: Equatable, Sendable {
  public let action: Action
  public var sourceLabels: [String] = []
  public var separator = ";"
  public var targetLabel = ""
  public var replacement = "$1"
  private let regex: WholeMatch

  /// The raw values are Prometheus' names.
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

  private struct WholeMatch: Equatable {
    let text: String
    let pattern: CapturingPattern

    func matches(_ value: String) -> Bool { pattern.expand("", in: value) != nil }

    static func == (left: Self, right: Self) -> Bool { left.text == right.text }
  }

  /// The regular expression has to match a whole value.
  public init(_ action: Action, regex: String = "(.*)") throws(PatternError) {
    self.action = action
    self.regex = WholeMatch(text: regex, pattern: try CapturingPattern("^(?:\(regex))$"))
  }

  /// Returns false if the target or the series is to be dropped.
  fileprivate func apply(to labels: inout Labels) -> Bool {
    let source = sourceLabels.map { labels[$0] }.joined(separator: separator)
    switch action {
    case .keep: return regex.matches(source)
    case .drop: return !regex.matches(source)
    case .keepEqual: return source == labels[targetLabel]
    case .dropEqual: return source != labels[targetLabel]
    case .lowercase: labels[targetLabel] = source.lowercased()
    case .uppercase: labels[targetLabel] = source.uppercased()
    case .replace:
      guard let name = regex.pattern.expand(targetLabel, in: source), name.isLabelName else {
        break
      }
      labels[name] = regex.pattern.expand(replacement, in: source) ?? ""
    case .labelMap:
      for pair in labels.pairs {
        let name = regex.pattern.expand(replacement, in: pair.name)
        if let name, name.isLabelName { labels[name] = pair.value }
      }
    case .labelDrop, .labelKeep:
      for pair in labels.pairs where regex.matches(pair.name) == (action == .labelDrop) {
        labels[pair.name] = ""
      }
    }
    return true
  }
}

extension Labels {
  /// Returns the labels after all steps, or nil if one of them drops the target or the series.
  public func relabeled(by steps: [Relabeling]) -> Labels? {
    var labels = self
    return steps.allSatisfy { $0.apply(to: &labels) } ? labels : nil
  }
}
