public import Schemas
import Base
import CEL
public import JSON
import Objects

/// Compiles a policy's expressions against the types of the kinds that it matches. The results are
/// only warnings, because policies are evaluated without type information.
public enum PolicyTypeCheck {
  /// The maximum number of kinds checked for one policy, as in Kubernetes.
  private static let kindsMax = 10

  /// Returns the policy's `status.typeChecking`.
  public static func status(
    of json: JSONObject, among types: APIResourceRegistry = APIResourceRegistry()
  ) -> JSONValue {
    let untyped = AdmissionPolicy(json)
    let params = untyped.paramKind.flatMap {
      types.table.resource(apiVersion: $0.apiVersion, kind: $0.name)
    }
    let paramsType = params.map { celType(of: $0.kind) } ?? .dyn
    let typed = kinds(of: untyped, among: types).map { kind in
      (kind, AdmissionPolicy(json, object: celType(of: kind), params: paramsType))
    }
    let fields: [(String, (AdmissionPolicy.Validation) -> AdmissionExpression?)] = [
      ("expression", \.expression), ("messageExpression", \.messageExpression),
    ]
    var warnings: [JSONValue] = []
    for index in untyped.validations.indices {
      for (field, expression) in fields {
        let texts = typed.compactMap { kind, policy -> String? in
          let error = expression(policy.validations[index])?.compileError
          guard case .compilationFailed(let faults)? = error else { return nil }
          return "\(kind.group)/\(kind.version), Kind=\(kind.name): \(faults)\n"
        }
        guard !texts.isEmpty else { continue }
        warnings.append([
          "fieldRef": .string("spec.validations[\(index)].\(field)"),
          "warning": .string(texts.joined(separator: "\n")),
        ])
      }
    }
    return warnings.isEmpty ? [:] : ["expressionWarnings": .array(warnings)]
  }

  private static func kinds(of policy: AdmissionPolicy, among types: APIResourceRegistry) -> [Kind]
  {
    let named = types.table.resources.map(\.kind).filter(policy.filter.matchesExplicitly)
    let sorted = named.sorted { ($0.group, $0.version, $0.name) < ($1.group, $1.version, $1.name) }
    return Array(sorted.prefix(kindsMax))
  }

  private static func celType(of kind: Kind) -> CEL.CELType {
    kind.custom?.version.expressionType ?? celType(of: Schema.kubernetes.type(of: kind))
  }

  /// Where a type is nested within itself, the nested occurrence is `dyn`.
  private static func celType(of schema: TypeSchema?, within outer: [String] = []) -> CEL.CELType {
    guard let schema, schema.jsonForm == .fields, !outer.contains(schema.name) else { return .dyn }
    var fields: [String: CEL.CELType] = [:]
    for field in schema.fields {
      fields[field.name] = celType(of: field.type, within: outer + [schema.name])
    }
    return .object(name: schema.name, fields: fields)
  }

  private static func celType(of value: Objects.FieldType, within outer: [String]) -> CEL.CELType {
    switch value {
    case .string, .bytes: .string
    case .int32, .int64: .int
    case .double: .double
    case .boolean: .bool
    case .any: .dyn
    case .object(let name): celType(of: Schema.kubernetes.type(name), within: outer)
    case .list(let item): .list(celType(of: item, within: outer))
    case .map(let item): .map(.string, celType(of: item, within: outer))
    }
  }
}
