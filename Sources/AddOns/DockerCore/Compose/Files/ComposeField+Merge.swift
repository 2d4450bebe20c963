import JSON

extension ComposeField {
  /// Lays a later file's value over this one (Compose specification, "Merge and override"). Both
  /// are in the long syntax.
  func merging(_ later: ComposeField) -> ComposeField {
    if later.replaces { return later }
    switch (content, later.content) {
    case (.mapping, .mapping(let members)):
      var merged = self
      for member in members { merged[member.name] = self[member.name]?.merging(member) ?? member }
      return merged
    case (.list(let earlier), .list(let added)):
      if ["command", "entrypoint", "test"].contains(name) { return later }
      let replaced = Set(added.map(\.identity))
      return with(content: .list(earlier.filter { !replaced.contains($0.identity) } + added))
    case (.mapping, _), (.list, _): return later.isNull ? self : later
    case (.scalar, _): return later
    }
  }

  /// Returns the field without the members that `!reset` has emptied.
  var withoutResets: ComposeField {
    guard isMapping else { return self }
    let remaining = members.filter { !($0.replaces && $0.isNull) }
    return with(content: .mapping(remaining.map(\.withoutResets)))
  }

  /// Two mounts are the same if their targets are. Other elements must be equal.
  private var identity: JSONValue {
    name == "ports" ? json : (self["target"] ?? self["source"] ?? self).json
  }
}
