import JSON

/// Rules that are evaluated together, one after another, at a fixed interval.
struct RuleGroup: Sendable {
  let origin: Origin
  let name: String
  let intervalMilliseconds: Int64
  /// The rules look so far into the past, where samples that come late have arrived.
  let offsetMilliseconds: Int64
  /// A rule that gives more series or alerts than this fails. Zero sets no limit of the group's.
  let limit: Int
  private(set) var rules: [Rule] = []

  var key: String { "\(origin)/\(name)" }

  /// Reads a PrometheusRule. A group with a mistake in its own fields is left out.
  static func groups(in object: JSONValue, mistakes: inout [Mistake]) -> [RuleGroup] {
    var groups: [RuleGroup] = []
    var names: Set = [""]
    for field in Field(path: "spec", value: object["spec"] ?? .null)["groups"].elements {
      do throws(Mistake) {
        guard names.insert(field["name"].text).inserted else {
          throw field["name"].mistake("each group needs a name of its own")
        }
        groups.append(try RuleGroup(field, origin: Origin(object)))
      } catch {
        mistakes.append(error)
      }
    }
    return groups
  }

  private init(_ group: Field, origin: Origin) throws(Mistake) {
    self.origin = origin
    name = group["name"].text
    intervalMilliseconds = try group["interval"].milliseconds(atLeast: 1000) ?? 30_000
    offsetMilliseconds = try group["query_offset"].milliseconds() ?? 0
    limit = Int(group["limit"].value.int64 ?? 0)
    var counts: [String: Int] = [:]
    for field in group["rules"].elements {
      var rule = Rule(field, in: group)
      let earlier = counts[rule.key] ?? 0
      counts[rule.key] = earlier + 1
      rule.key += String(earlier)
      rules.append(rule)
    }
  }
}
