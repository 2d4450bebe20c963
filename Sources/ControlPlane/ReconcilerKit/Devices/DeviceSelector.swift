import Base
import CEL
import JSON
public import Objects

/// A compiled CEL expression that selects devices.
public struct DeviceSelector: Sendable {
  private let expression: CELExpression

  public struct Failure: Error {
    public let text: String
  }

  /// A device in the form in which selectors and constraints read it.
  public struct DeviceInput: Sendable {
    fileprivate let value: Value
    private let attributes: [String: Value]

    public init(_ device: ResourceV1.Device, driver: String) {
      func qualifiedValues(_ map: JSONObject?, _ read: (JSONValue) -> Value?) -> [String: Value] {
        (map?.members ?? []).reduce(into: [:]) {
          $0[$1.name.contains(byte: "/") ? $1.name : "\(driver)/\($1.name)"] = read($1.value)
        }
      }
      attributes = qualifiedValues(device.attributes) { attribute in
        if let text = attribute["version"]?.string {
          return SemanticVersion(text).map(Value.opaque)
        }
        return (attribute["string"] ?? attribute["int"] ?? attribute["bool"]).map(Value.init(json:))
      }
      let capacity = qualifiedValues(device.capacity) {
        Quantity(json: $0["value"]).map(Value.init(quantity:))
      }
      value = .map(
        ValueMap(fields: [
          ("driver", Value(driver)), ("attributes", Self.groupedByDomain(attributes)),
          ("capacity", Self.groupedByDomain(capacity)), ("allowMultipleAllocations", .bool(false)),
        ]))
    }

    /// Returns whether both devices have the attribute, with the same value.
    public func hasSameAttribute(_ attribute: String, with other: DeviceInput) -> Bool {
      guard let own = attributes[attribute] else { return false }
      return other.attributes[attribute]?.equals(own) == true
    }

    private static func groupedByDomain(_ values: [String: Value]) -> Value {
      let domains = Dictionary(grouping: values.sorted { $0.key < $1.key }) {
        $0.key.prefix { $0 != "/" }
      }
      var map = ValueMap(
        fields: domains.sorted { $0.key < $1.key }.map { domain, entries in
          let fields = entries.map { (String($0.key.dropFirst(domain.count + 1)), $0.value) }
          return (String(domain), .map(ValueMap(fields: fields)))
        })
      map.fallback = .map(ValueMap())
      return .map(map)
    }
  }

  private static let costMax: UInt64 = 1_000_000
  private static let device = CEL.CELType.object(
    name: "kubernetes.DRADevice",
    fields: [
      "driver": .string, "attributes": .map(.string, .map(.string, .dyn)),
      "capacity": .map(.string, .map(.string, .quantity)), "allowMultipleAllocations": .bool,
    ])

  public init(_ text: String) throws(Failure) {
    do {
      expression = try CELExpression(text, variables: ["device": Self.device], library: .devices)
    } catch {
      throw Failure(text: "compilation failed: \(error)")
    }
    guard expression.type == .bool || expression.type == .dyn else {
      throw Failure(text: "must evaluate to bool, not to \(expression.type)")
    }
  }

  /// Adds the cost of the evaluation to `cost`. The evaluation fails once it exceeds `limit`.
  public func matches(_ device: DeviceInput, cost: inout Int, limit: Int) throws(Failure) -> Bool {
    let allowed = min(Self.costMax, UInt64(clamping: limit))
    var budget = allowed
    defer { cost += Int(allowed - budget) }
    let result: Value
    do {
      result = try expression.evaluate(["device": device.value], budget: &budget)
    } catch {
      throw Failure(text: error.description)
    }
    guard case .bool(let matches) = result else {
      throw Failure(text: "the result is a \(result.typeName), not a bool")
    }
    return matches
  }
}
