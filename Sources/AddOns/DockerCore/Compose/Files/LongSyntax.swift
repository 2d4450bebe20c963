import Base
import JSON

/// Rewrites a file so that each setting has one form, and each path is absolute.
///
/// Merging and reading then do not need to handle the short forms. The rewrite is idempotent.
struct LongSyntax {
  /// The base directory of relative paths.
  let directory: String
  let home: String?

  static let sections = ["services", "networks", "volumes", "secrets", "configs"]

  func document(_ written: ComposeField) throws(ComposeFinding) -> ComposeField {
    let keys = try written.mapping().filter { !$0.name.hasPrefix("x-") }
    var document = written.with(content: .mapping(keys))
    let topLevelKeys = Self.sections + ["version", "include", "name"]
    if !keys.contains(where: { topLevelKeys.contains($0.name) }) {
      document = try Self.upgraded(document)
    }
    document["version"] = nil
    for section in Self.sections {
      try document.edit(section) { all throws(ComposeFinding) in
        let entries = try all.mapping().map { entry throws(ComposeFinding) in
          let mapping = entry.with(content: .mapping(try entry.mapping()))
          if entry.replaces, entry.isNull { return entry }
          return section == "services" ? try service(mapping) : try resource(mapping)
        }
        return all.with(content: .mapping(entries))
      }
    }
    return document
  }

  /// Converts a file of format 1, which has its services at the top level, declares no volumes, and
  /// names some keys differently.
  private static func upgraded(_ old: ComposeField) throws(ComposeFinding) -> ComposeField {
    var (document, services, volumes) = (old.with([:]), old, old.with([:]))
    for var service in old.members where service.isMapping {
      service["network_mode"] = service["net"] ?? service["network_mode"]
      if let build = service["build"], let file = service["dockerfile"] {
        service["build"] = build.with(["context": build.json, "dockerfile": file.json])
      }
      // In a service that uses `extends`, each of these keys replaces the other.
      for (key, other) in [("image", "build"), ("build", "image")] where service[other] == nil {
        guard var reset = service[key]?.with(.null) else { continue }
        reset.replaces = true
        service[other] = reset
      }
      for (key, newKey) in [("log_driver", "driver"), ("log_opt", "options")] {
        guard let value = service[key] else { continue }
        service["logging"] = service["logging"] ?? value.with([:])
        service["logging"]?[newKey] = value
      }
      for key in ["net", "dockerfile", "log_driver", "log_opt"] { service[key] = nil }
      for entry in try service["volumes"]?.list() ?? [] {
        let (source, target) = try entry.text().cut(at: ":")
        if target != nil, !isPath(source) { volumes[source] = entry.with([:]) }
      }
      services[service.name] = service
    }
    document["services"] = services
    if !volumes.members.isEmpty { document["volumes"] = volumes }
    return document
  }

  private func resource(_ written: ComposeField) throws(ComposeFinding) -> ComposeField {
    var resource = written
    try resource.edit("file", path)
    try resource.edit("labels", Self.assignments)
    if let name = resource["external"]?["name"] {
      resource["name"] = name
      resource["external"] = name.with(true)
    }
    return resource
  }

  private func service(_ written: ComposeField) throws(ComposeFinding) -> ComposeField {
    var service = written
    for key in ["environment", "labels", "annotations", "sysctls"] {
      try service.edit(key, Self.assignments)
    }
    try service.edit("networks", Self.names)
    try service.edit("depends_on", Self.names)
    try service.edit("extra_hosts", Self.hosts)
    try service.edit("build", build)
    if service["deploy"]?.isMapping == true {
      try service["deploy"]?.edit("labels", Self.assignments)
    }
    for key in [
      "ports", "volumes", "env_file", "secrets", "configs", "dns", "dns_search", "tmpfs", "devices",
    ] {
      try service.edit(key) { list throws(ComposeFinding) in
        list.with(content: .list(Array(try list.list().map(elements).joined())))
      }
    }
    return service
  }

  private func elements(_ written: ComposeField) throws(ComposeFinding) -> [ComposeField] {
    switch written.name {
    case "ports": return try Self.ports(written)
    case "volumes": return [try mount(written)]
    case "devices": return [try Self.device(written)]
    case "secrets", "configs": return [Self.wrapped(written, in: "source")]
    case "env_file":
      var file = Self.wrapped(written, in: "path")
      try file.edit("path", path)
      return [file]
    default: return [written]
    }
  }

  private func build(_ written: ComposeField) throws(ComposeFinding) -> ComposeField {
    var build = Self.wrapped(written, in: "context")
    try build.edit("args", Self.assignments)
    if let context = try build["context"]?.text(), !context.contains(":") {
      try build.edit("context", path)
    }
    return build
  }

  func path(_ written: ComposeField) throws(ComposeFinding) -> ComposeField {
    var path = try written.text()
    if path.dropFirst().hasPrefix(":\\") { throw Self.driveLetterError(written) }
    // Files from Windows use paths such as `.\site`. In other paths, a backslash may be part of a
    // name.
    if [".\\", "..\\", "~\\"].contains(where: { path.hasPrefix($0) }) {
      path = path.replacing(bytes: "\\", with: "/")
    }
    if path == "~" || path.hasPrefix("~/") {
      guard let home else { throw written.error("cannot expand ~ because HOME is not set") }
      path = home + path.dropFirst()
    }
    return written.with(.string(ComposePath.resolve(path, in: directory)))
  }

  static func driveLetterError(_ written: ComposeField) -> ComposeFinding {
    written.error("Windows drive letters are not supported; use a path such as ./data")
  }

  /// Wraps a single value in a mapping with the given key.
  static func wrapped(_ written: ComposeField, in key: String) -> ComposeField {
    written.isMapping ? written : written.with([key: written.json])
  }

  /// Turns a list of `KEY=VALUE` into a mapping.
  private static func assignments(_ written: ComposeField) throws(ComposeFinding) -> ComposeField {
    if written.isMapping { return written }
    var mapping = written.with([:])
    for entry in try written.list() {
      guard !entry.isMapping else { throw entry.expected("KEY=VALUE") }
      let (key, value) = try entry.text().cut(at: "=")
      mapping[key] = entry.with(value.map(JSONValue.string) ?? .null)
    }
    return mapping
  }

  private static func names(_ written: ComposeField) throws(ComposeFinding) -> ComposeField {
    if written.isMapping { return written }
    var mapping = written.with([:])
    for entry in try written.list() { mapping[try entry.text()] = entry.with([:]) }
    return mapping
  }

  private static func hosts(_ written: ComposeField) throws(ComposeFinding) -> ComposeField {
    if written.isMapping { return written }
    var mapping = written.with([:])
    for entry in try written.list() {
      let text = try entry.text()
      guard case (let host, let address?) = text.cut(at: text.contains(byte: "=") ? "=" : ":")
      else {
        throw entry.expected("HOST:ADDRESS")
      }
      mapping[host] = entry.with(.array((mapping[host]?.json.array ?? []) + [.string(address)]))
    }
    return mapping
  }
}
