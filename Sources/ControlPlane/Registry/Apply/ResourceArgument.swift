import Base
public import Objects
public import Schemas

/// The resource arguments of a command line, such as `pods`, `deploy/web`, `deploy web db` or
/// `pods,rs`.
public struct ResourceArgument: Equatable, Sendable {
  public let kinds: [Kind]
  /// The named objects. Empty means all objects of the kinds.
  public let objects: [NamedResource]

  public struct NamedResource: Equatable, Sendable {
    public let kind: Kind
    public let name: String
  }

  public enum Failure: Error, Equatable, Sendable {
    case nothing
    case unknown(String)
    /// A Kubernetes kind that this cluster does not store.
    case notStored(Kind)
    /// A `kind/name` argument is mixed with a plain kind, such as `deploy/web` and `pods`.
    case mixed
    case noName(String)
    /// Several kinds are followed by names.
    case ambiguous
  }

  /// The operands may refer to the kinds of `types`.
  public init(_ operands: [String], types: APIResourceRegistry = APIResourceRegistry())
    throws(Failure)
  {
    let table = types.table
    guard let first = operands.first else { throw .nothing }
    if first.contains(byte: "/") {
      var objects: [NamedResource] = []
      for operand in operands {
        let parts = operand.split(byte: "/", omittingEmptySubsequences: false)
        guard parts.count > 1 else { throw .mixed }
        guard parts.count == 2, !parts[1].isEmpty else { throw .noName(operand) }
        objects.append(
          NamedResource(
            kind: try Self.resolveKind(String(parts[0]), in: table), name: String(parts[1])))
      }
      self.objects = objects
      var seen: Set<Kind> = []
      kinds = objects.map(\.kind).filter { seen.insert($0).inserted }
      return
    }
    var kinds: [Kind] = []
    for name in first.split(byte: ",") {
      let found =
        name == "all"
        ? Self.kindsInAllCategory(in: table) : [try Self.resolveKind(String(name), in: table)]
      for kind in found where !kinds.contains(kind) { kinds.append(kind) }
    }
    guard let kind = kinds.first else { throw .nothing }
    let names = operands.dropFirst()
    if names.contains(where: { $0.contains(byte: "/") }) { throw .mixed }
    guard kinds.count == 1 || names.isEmpty else { throw .ambiguous }
    self.kinds = kinds
    objects = names.map { NamedResource(kind: kind, name: $0) }
  }

  /// Returns the stored kinds in the category `all`.
  private static func kindsInAllCategory(in table: ResourceTable) -> [Kind] {
    table.resources.filter { $0.isStored && $0.categories.contains("all") }.map(\.kind)
  }

  private static func resolveKind(_ name: String, in table: ResourceTable) throws(Failure) -> Kind {
    guard let resource = table.resource(named: name) else {
      throw .unknown(name)
    }
    guard resource.isStored else { throw .notStored(resource.kind) }
    return resource.kind
  }
}

extension ResourceArgument.Failure: CustomStringConvertible {
  /// The message in kubectl's wording.
  public var description: String {
    switch self {
    case .nothing: "You must specify the type of resource. Use one of: \(Self.storedKinds)"
    case .unknown(let name): "the server doesn't have a resource type \"\(name)\""
    case .notStored(let kind):
      "this cluster does not store \(kind.plural); supported types: \(Self.storedKinds)"
    case .mixed:
      "there is no need to specify a resource type as a separate argument when passing arguments "
        + "in resource/name form (e.g. 'get resource/<resource_name>' instead of 'get resource "
        + "resource/<resource_name>')"
    case .noName(let operand):
      "arguments in resource/name form may not have more than one slash, and need a name: "
        + "\"\(operand)\""
    case .ambiguous:
      "you may only specify one resource type with names; use resource/name for multiple types"
    }
  }

  private static var storedKinds: String { Kind.all.map(\.plural).joined(separator: ", ") }
}

extension Kind {
  /// The name that kubectl prints for objects, such as `deployment.apps` or `pod`.
  public var printedName: String { groupQualifiedName(name.lowercased()) }

  /// The resource name in API errors, such as `deployments.apps` or `pods`.
  public var qualifiedPlural: String { groupQualifiedName(plural) }

  /// The kind name in validation errors, such as `Deployment.apps` or `Pod`.
  public var qualifiedName: String { groupQualifiedName(name) }

  private func groupQualifiedName(_ text: String) -> String {
    group.isEmpty ? text : "\(text).\(group)"
  }
}
