import Base
import JSON

extension ProjectLoader {
  /// The maximum length of a chain of `extends` or `include`. A longer chain is treated as a cycle.
  private static let depthMax = 16
  private static let parsedMax = 2000

  /// Merges the files in order. Their relative paths are resolved against `base`.
  mutating func mergeFiles(_ paths: [String], base: String, depth: Int) throws(ComposeFinding)
    -> ComposeField
  {
    let location = "\(displayPath(paths.first ?? base)):1"
    var merged = ComposeField([:], name: "top level") { _ in location }
    for path in paths {
      let written = try loadDocument(at: path, base: base)
      var layer = written
      for service in written["services"]?.members ?? [] {
        layer["services"]?[service.name] = try resolveExtends(
          service, in: written, base: base, depth: 0)
      }
      for entry in try written["include"]?.list() ?? [] {
        merged = merged.merging(try loadInclude(entry, base: base, depth: depth))
      }
      layer["include"] = nil
      merged = merged.merging(layer)
    }
    merged = merged.withoutResets
    for service in merged["services"]?.members ?? [] {
      merged["services"]?[service.name] = try resolveEnvironmentAndPaths(service, base: base)
    }
    return merged
  }

  mutating func parse(_ path: String, for field: ComposeField? = nil) throws(ComposeFinding)
    -> ComposeField
  {
    let (text, file) = (try readContents(ofRequired: path, for: field), displayPath(path))
    parsedCount += 1
    guard parsedCount <= Self.parsedMax else {
      throw ComposeFinding(at: file, "a project can read at most \(Self.parsedMax) files")
    }
    var options = YAMLOptions(depthMax: 32, bytesMax: 4 << 20, valuesMax: 200_000)
    options.dialect = .compose
    let documents: [YAMLDocument]
    do {
      documents = try YAMLDocument.documents(in: text, options: options).filter { !$0.value.isNull }
    } catch {
      throw ComposeFinding(at: "\(file):\(error.position.line)", error.reason.text)
    }
    guard let document = documents.first else {
      return ComposeField([:], name: "top level") { _ in file }
    }
    if documents.count > 1 {
      let line = documents[1].positions.position(of: "").line
      throw ComposeFinding(
        at: "\(file):\(line)",
        "multiple YAML documents are not supported; use one file per document")
    }
    for key in document.duplicateKeys {
      let message = "\(key.name): overrides the duplicate key on line \(key.first.line)"
      variables.warnings.append(
        ComposeFinding(at: "\(file):\(key.position.line)", message, isError: false))
    }
    return ComposeField(document.value, name: "top level") {
      "\(file):\(document.positions.position(of: $0).line)"
    }
  }

  private mutating func loadDocument(at path: String, base: String, for field: ComposeField? = nil)
    throws(ComposeFinding) -> ComposeField
  {
    let written = try parse(path, for: field)
    let syntax = LongSyntaxNormalizer(
      directory: base, home: variables.values["HOME"], keepsVariables: !interpolates)
    return try syntax.normalizeDocument(interpolates ? variables.interpolate(written) : written)
  }

  private mutating func resolveExtends(
    _ service: ComposeField, in own: ComposeField, base: String, depth: Int
  ) throws(ComposeFinding) -> ComposeField {
    guard let written = service["extends"] else { return service }
    guard depth < Self.depthMax else {
      throw written.error("circular `extends` reference between services")
    }
    var (source, base) = (own, base)
    if let file = written["file"] {
      let path = ComposePath.resolve(try file.text(), in: base)
      base = ComposePath.directory(of: path)
      source = try loadDocument(at: path, base: base, for: file)
    }
    let reference = LongSyntaxNormalizer.wrapInMapping(written, in: "service")
    let name = try reference.requiredMember("service").text()
    guard let parent = source["services"]?[name] else {
      throw written.error("no such service: \(name)")
    }
    var merged = try resolveExtends(parent, in: source, base: base, depth: depth + 1).merging(
      service)
    merged["extends"] = nil
    return service.with(content: merged.content)
  }

  /// Loads an included file as a separate project, with its own directory and `.env`.
  private mutating func loadInclude(_ written: ComposeField, base: String, depth: Int)
    throws(ComposeFinding) -> ComposeField
  {
    guard depth < Self.depthMax else {
      throw written.error("circular `include` reference between files")
    }
    let entry = LongSyntaxNormalizer.wrapInMapping(written, in: "path")
    func resolvedPaths(_ key: String) throws(ComposeFinding) -> [String] {
      try entry[key]?.stringList().map { ComposePath.resolve($0, in: base) } ?? []
    }
    guard let first = try resolvedPaths("path").first else {
      throw entry.error("`path` is missing")
    }
    _ = try readContents(ofRequired: first, for: entry)
    let ownBase = try resolvedPaths("project_directory").first ?? ComposePath.directory(of: first)
    let outer = variables.values
    defer { variables.values = outer }
    try loadVariables(from: resolvedPaths("env_file"), orIn: ownBase)
    let included = try mergeFiles(resolvedPaths("path"), base: ownBase, depth: depth + 1)
    for definition in ["secrets", "configs"].flatMap({ included[$0]?.members ?? [] }) {
      guard let field = definition["environment"] else { continue }
      let key = [field.location, try field.text()]
      if includedVariables[key] == nil { includedVariables[key] = variables.values[key[1]] }
    }
    return included
  }

  /// Completes a service with the values from its `env_file`s, the caller's environment and its
  /// base directory.
  private mutating func resolveEnvironmentAndPaths(_ written: ComposeField, base: String)
    throws(ComposeFinding) -> ComposeField
  {
    var service = written
    var environment = service.withValue([:])
    let readsFiles = interpolates && readsServiceEnvironmentFiles
    for entry in try service["env_file"]?.list() ?? [] where readsFiles {
      let path = try entry.requiredMember("path").text()
      guard let contents = try readFile(of: path) else {
        // A missing file is an error only for the commands that select the service.
        if try entry["required"]?.boolean() != false {
          service[Service.missingFileKey] = entry.withValue(.string(displayPath(path)))
        }
        continue
      }
      var file = try DotEnvFile(contents, name: displayPath(path))
      let entries = try file.parseEntries(
        outer: &variables, isRaw: entry["format"]?.text() == "raw")
      for (key, value) in entries.sorted(by: <) {
        environment[key] = entry.withValue(.string(value))
      }
    }
    if readsFiles { service["env_file"] = nil }
    if let own = service["environment"] {
      environment = environment.merging(inheritingEnvironment(own))
    }
    if !environment.members.isEmpty { service["environment"] = environment }
    if var build = service["build"] {
      build["args"] = build["args"].map(inheritingEnvironment)
      build["context"] = build["context"] ?? build.withValue(.string(base))
      service["build"] = build
    }
    return service
  }

  /// Returns the mapping with each key that has no value set to the caller's environment variable
  /// of that name.
  private func inheritingEnvironment(_ mapping: ComposeField) -> ComposeField {
    let members = mapping.members.map { member in
      guard interpolates, member.isNull, let value = variables.values[member.name] else {
        return member
      }
      return member.withValue(.string(value))
    }
    return mapping.with(content: .mapping(members))
  }
}
