public import JSON

/// A requirement on a request's method, header or query parameter.
public struct RouteCondition: Hashable, Sendable {
  public let json: JSONValue

  /// The parts of a request, in the order in which their conditions give a route precedence.
  public enum Source: String, CaseIterable, Sendable { case method, header, query }

  init(_ json: JSONValue) { self.json = json }

  public init(_ source: Source, name: String = "", value: String, isPattern: Bool = false) {
    json = [
      "source": .string(source.rawValue), "name": .string(name),
      isPattern ? "pattern" : "value": .string(value),
    ]
  }

  public var source: Source? { json["source"]?.string.flatMap(Source.init) }
}
