public import JSON
public import Objects

/// The fields of a custom object that its scale subresource exposes.
public struct ScaleSubresourcePaths: Sendable {
  public let specReplicas: MemberPath
  public let statusReplicas: MemberPath
  public let selector: MemberPath?

  init(_ json: JSONObject) {
    specReplicas = MemberPath(json["specReplicasPath"]?.string ?? "")
    statusReplicas = MemberPath(json["statusReplicasPath"]?.string ?? "")
    selector = json["labelSelectorPath"]?.string.map(MemberPath.init)
  }

  /// Returns the errors that prevent serving an object as a Scale (apiextensions
  /// customResourceValidator).
  public func errors(in object: JSONObject) -> [FieldError] {
    var errors = [specReplicas, statusReplicas].compactMap { path -> FieldError? in
      guard let value = path.value(in: object) else { return nil }
      let detail: String
      switch value.int64 {
      case nil: detail = "should be an integer"
      case let number? where number < 0: detail = "should be a non-negative integer"
      case let number? where number > Int32.max:
        detail = "should be less than or equal to \(Int32.max)"
      case _?: return nil
      }
      return FieldError(path: path.text, type: .invalid, value: value.text(), detail: detail)
    }
    if let selector, let value = selector.value(in: object), value.string == nil {
      errors.append(
        FieldError(
          path: selector.text, type: .invalid, value: value.text(), detail: "should be a string"))
    }
    return errors
  }
}
