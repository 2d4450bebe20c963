import JSON
import PromQL

/// Converts between a Silence object and a silence of Alertmanager's API v2.
extension Silence {
  /// Returns the spec for a posted silence as a merge patch, or throws if the silence is invalid.
  static func spec(posted: JSONValue, earliestStart: Int64, now: Int64) throws(JSONFieldError)
    -> JSONValue
  {
    let field = JSONField(posted)
    guard posted.object != nil else { throw field.error("the request body must be a JSON object") }
    let (start, end) = (try field["startsAt"].readTimestamp(), try field["endsAt"].readTimestamp())
    guard end > now else { throw field["endsAt"].error("must be in the future") }
    let spec: JSONValue = [
      "matchers": .array(field["matchers"].elements.map(matcher(posted:))),
      "startsAt": JSONValue(time: max(start, earliestStart)), "endsAt": JSONValue(time: end),
      "duration": .null, "createdBy": .string(field["createdBy"].text),
      "comment": .string(field["comment"].text),
    ]
    _ = try Silence(["spec": spec])
    return spec
  }

  func alertmanagerJSON(in state: State) -> JSONValue {
    [
      "id": .string(id), "status": ["state": .string(state.rawValue)],
      "matchers": .array(matchers.map(Self.alertmanagerJSON(of:))),
      "startsAt": JSONValue(time: startsAt), "endsAt": JSONValue(time: endsAt),
      "updatedAt": JSONValue(time: updatedAt), "createdBy": .string(createdBy),
      "comment": .string(comment),
    ]
  }

  private static func matcher(posted field: JSONField) -> JSONValue {
    let relation: LabelMatcher.Relation =
      switch (field["isRegex"].value == true, field["isEqual"].value != false) {
      case (false, true): .equals
      case (false, false): .differs
      case (true, true): .matches
      case (true, false): .matchesNot
      }
    return [
      "name": field["name"].value, "value": .string(field["value"].text),
      "matchType": .string(relation.rawValue),
    ]
  }

  private static func alertmanagerJSON(of matcher: LabelMatcher) -> JSONValue {
    let relation = matcher.relation
    return [
      "name": .string(matcher.name), "value": .string(matcher.value),
      "isRegex": .bool(relation == .matches || relation == .matchesNot),
      "isEqual": .bool(relation == .equals || relation == .matches),
    ]
  }
}
