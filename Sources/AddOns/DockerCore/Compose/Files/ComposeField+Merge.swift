import JSON

extension ComposeField {
  /// Merges a later file's value into this one (Compose specification, "Merge and override"). Both
  /// must be in the long syntax.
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

  /// The field without the members that `!reset` has cleared.
  var withoutResets: ComposeField {
    guard isMapping else { return self }
    let remaining = members.filter { !($0.replaces && $0.isNull) }
    return with(content: .mapping(remaining.map(\.withoutResets)))
  }

  /// The key that identifies a list element in a merge: the target of a mount, or else the entire
  /// value.
  private var identity: JSONValue {
    name == "ports" ? json : (self["target"] ?? self["source"] ?? self).json
  }
}
