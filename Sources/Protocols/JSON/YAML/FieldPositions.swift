import Base

/// The source position of each field of a document.
public struct FieldPositions: Sendable {
  /// The position data of one value. Aliases share the node of their anchor.
  struct Node: Sendable {
    var position: TextPosition
    /// The members, in source order.
    var members: [Member] = []
    var elements: [Int] = []
  }

  struct Member: Sendable {
    let name: String
    let position: TextPosition
    let node: Int
  }

  var nodes: [Node] = []
  var root = 0

  /// Returns the position of the field at a path such as `spec.template.spec.containers[0].name`.
  /// For a missing field, returns the position of its nearest existing ancestor.
  ///
  /// Brackets hold an index, or a key that may have dots:
  /// `metadata.labels[app.kubernetes.io/name]`.
  public func position(of path: String) -> TextPosition { findNode(path).position }

  /// Returns the position of a field's value and the last line of its content, or nil if the field
  /// does not exist.
  public func valueLocation(of path: String) -> (start: TextPosition, lastLine: Int)? {
    let found = findNode(path)
    guard found.isWhole, nodes.indices.contains(found.node) else { return nil }
    var lastLine = 0
    var pending = [found.node]
    // Limit the traversal, because aliases can reach the same nodes many times.
    var remaining = nodes.count
    while let node = pending.popLast(), remaining > 0 {
      remaining -= 1
      lastLine = max(lastLine, nodes[node].position.line)
      pending += nodes[node].members.map(\.node) + nodes[node].elements
    }
    return (nodes[found.node].position, lastLine)
  }

  private func findNode(_ path: String) -> (node: Int, position: TextPosition, isWhole: Bool) {
    guard nodes.indices.contains(root) else {
      return (root, TextPosition(line: 1, column: 1), false)
    }
    var node = root
    var location = nodes[root].position
    var rest = path[...]
    while !rest.isEmpty {
      guard let next = resolveNextComponent(from: node, &rest) else {
        return (node, location, false)
      }
      (node, location) = next
    }
    return (node, location, true)
  }

  /// Returns the positions relative to an element of the top-level list `name`. Returns `self` if
  /// the element does not exist.
  public func rootedAtElement(_ index: Int, of name: String) -> FieldPositions {
    guard nodes.indices.contains(root),
      let member = nodes[root].members.last(where: { $0.name.hasSameBytes(of: name) }),
      nodes[member.node].elements.indices.contains(index)
    else { return self }
    var positions = self
    positions.root = nodes[member.node].elements[index]
    return positions
  }

  private func resolveNextComponent(
    from node: Int, _ rest: inout Substring
  ) -> (node: Int, position: TextPosition)? {
    if rest.first == "[" {
      guard let end = rest.firstIndex(of: "]") else { return nil }
      let inner = rest[rest.index(after: rest.startIndex)..<end]
      rest = rest[rest.index(after: end)...]
      if rest.first == "." { rest = rest.dropFirst() }
      let elements = nodes[node].elements
      if let index = Int(inner), elements.indices.contains(index) {
        return (elements[index], nodes[elements[index]].position)
      }
      return member(of: node, named: inner)
    }
    // Prefer the longest matching key, because keys may contain dots.
    var end = rest.endIndex
    while true {
      if let found = member(of: node, named: rest[..<end]) {
        rest = rest[end...]
        if rest.first == "." { rest = rest.dropFirst() }
        return found
      }
      guard let shorter = rest[..<end].lastIndex(where: { $0 == "." || $0 == "[" }),
        shorter != rest.startIndex
      else { return nil }
      end = shorter
    }
  }

  private func member(of node: Int, named name: Substring) -> (node: Int, position: TextPosition)? {
    let found = nodes[node].members.last { $0.name.utf8.elementsEqual(name.utf8) }
    return found.map { ($0.node, $0.position) }
  }
}
