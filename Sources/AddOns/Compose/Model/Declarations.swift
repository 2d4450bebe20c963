import JSON

/// The names of the services and volumes that a project's files declare, in all profiles.
public struct Declarations: Sendable {
  let services: [String]
  /// External volumes are not included.
  private(set) var volumes: [String] = []

  public init(_ document: Field) throws(Finding) {
    services = (document["services"]?.members ?? []).map(\.name)
    for volume in document["volumes"]?.members ?? [] {
      if try volume["external"]?.boolean() == true { continue }
      if volume["driver_opts"]?.members.isEmpty == false { continue }
      volumes.append(try volume["name"]?.text() ?? volume.name)
    }
  }

  /// Reads files that could not be interpolated or merged. A volume with any setting is left out,
  /// because it may be external or have another name.
  init(unresolved documents: [Field]) {
    services = documents.flatMap { ($0["services"] ?? $0).members }.map(\.name)
    let all = documents.flatMap { $0["volumes"]?.members ?? [] }
    let uncertain = Set(all.filter { !$0.members.isEmpty }.map(\.name))
    volumes = all.map(\.name).filter { !uncertain.contains($0) }
  }
}
