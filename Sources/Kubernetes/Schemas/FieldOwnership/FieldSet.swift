import Base
public import JSON

/// A set of field paths of an object (structured-merge-diff fieldpath.Set).
///
/// A path can be a member independently of the paths below it: the owner of `spec.replicas` does
/// not own `spec`.
public struct FieldSet: Hashable, Sendable {
  /// The non-empty nodes, sorted by element.
  private(set) var nodes: [Node]
  /// The nodes in `fieldsV1` form, if they are cached. A class keeps the set small.
  private var cachedText: CachedText?

  private final class CachedText: Sendable {
    let bytes: Bytes

    init(_ bytes: Bytes) { self.bytes = bytes }
  }

  struct Node: Hashable, Sendable {
    var element: PathElement
    /// Whether the path to this node is itself a member of the set.
    var isMember: Bool
    var children: FieldSet

    init(_ element: PathElement, isMember: Bool, children: FieldSet = FieldSet()) {
      self.element = element
      self.isMember = isMember
      self.children = children
    }

    var isEmpty: Bool { !isMember && children.isEmpty }
  }

  public init() {
    nodes = []
  }

  /// Creates a set from nodes in any order. Duplicates are merged, and empty nodes are omitted.
  init(_ nodes: [Node]) {
    self.nodes = nodes
    if nodes.indices.contains(where: { nodes[$0].isEmpty }) {
      self.nodes.removeAll(where: \.isEmpty)
    }
    if isStrictlyAscending { return }
    self.nodes.sort { $0.element < $1.element }
    if !isStrictlyAscending { mergeDuplicates() }
  }

  private var isStrictlyAscending: Bool {
    nodes.count < 2 || (1..<nodes.count).allSatisfy { nodes[$0 - 1].element < nodes[$0].element }
  }

  private mutating func mergeDuplicates() {
    var rest = nodes[...]
    nodes = []
    while var node = rest.popFirst() {
      let duplicates = rest.prefix { $0.element == node.element }
      if !duplicates.isEmpty {
        rest = rest.dropFirst(duplicates.count)
        node.isMember = node.isMember || duplicates.contains(where: \.isMember)
        node.children = FieldSet(union: [node.children] + duplicates.map(\.children))
      }
      nodes.append(node)
    }
  }

  /// The union of any number of sets. Adding them one at a time would take quadratic time.
  init(union sets: [FieldSet]) {
    self.init(sets.flatMap(\.nodes))
  }

  /// Creates a set with one path, which must not be empty.
  public init(path: [PathElement]) {
    precondition(!path.isEmpty, "the path is not empty")
    var set = FieldSet()
    for (index, element) in path.enumerated().reversed() {
      set = FieldSet([Node(element, isMember: index == path.count - 1, children: set)])
    }
    self = set
  }

  public static func == (left: FieldSet, right: FieldSet) -> Bool { left.nodes == right.nodes }

  public func hash(into hasher: inout Hasher) { hasher.combine(nodes) }

  public var isEmpty: Bool { nodes.isEmpty }

  subscript(element: PathElement) -> Node? {
    var low = 0
    var high = nodes.count
    while low < high {
      let middle = (low + high) / 2
      switch PathElement.compare(nodes[middle].element, element) {
      case .same: return nodes[middle]
      case .before: low = middle + 1
      case .after: high = middle
      }
    }
    return nil
  }

  func contains(_ path: [PathElement]) -> Bool {
    let root = Node(.index(0), isMember: false, children: self)
    return path.reduce(Optional(root)) { $0?.children[$1] }?.isMember ?? false
  }

  /// All paths of the set, in order.
  public var paths: [[PathElement]] {
    nodes.flatMap { node in
      (node.isMember ? [[node.element]] : [])
        + node.children.paths.map { [node.element] + $0 }
    }
  }

  /// Formats a path, such as `.spec.template.spec.containers[name="web"].image`.
  public static func text(of path: [PathElement]) -> String {
    path.map(\.pathText).joined()
  }
}

// MARK: - Set operations

extension FieldSet {
  public func union(_ other: FieldSet) -> FieldSet {
    if isEmpty { return other }
    if other.isEmpty { return self }
    return combined(with: other) { left, right in
      guard let left, let right else { return left ?? right }
      return Node(
        left.element, isMember: left.isMember || right.isMember,
        children: left.children.union(right.children))
    }
  }

  public func intersection(_ other: FieldSet) -> FieldSet {
    if isEmpty || other.isEmpty { return FieldSet() }
    return mapNodes(by: other) { left, right in
      guard let right else { return nil }
      return Node(
        left.element, isMember: left.isMember && right.isMember,
        children: left.children.intersection(right.children))
    }
  }

  /// Returns the set without exactly these paths. Paths below them are kept.
  public func subtracting(_ other: FieldSet) -> FieldSet {
    if isEmpty || other.isEmpty { return self }
    return mapNodes(by: other) { left, right in
      guard let right else { return left }
      return Node(
        left.element, isMember: left.isMember && !right.isMember,
        children: left.children.subtracting(right.children))
    }
  }

  /// Returns the set without these paths and everything below them.
  public func removing(_ other: FieldSet) -> FieldSet {
    guard !isEmpty, other.nodes.contains(where: { self[$0.element] != nil }) else { return self }
    return combined(with: other) { left, right in
      guard let left, let right else { return left }
      guard !right.isMember else { return nil }
      return Node(
        left.element, isMember: left.isMember, children: left.children.removing(right.children))
    }
  }

  /// Returns only these paths and everything below them.
  public func keepingOnly(_ other: FieldSet) -> FieldSet {
    combined(with: other) { left, right in
      guard let left, let right else { return nil }
      guard !right.isMember else { return left }
      return Node(
        left.element, isMember: false, children: left.children.keepingOnly(right.children))
    }
  }

  /// Maps each node with its counterpart in `other`. The cost is proportional to the size of this
  /// set, because the sets of many managers are each compared with one large change.
  private func mapNodes(by other: FieldSet, _ narrow: (Node, Node?) -> Node?) -> FieldSet {
    guard other.nodes.count > 8 * nodes.count else {
      return combined(with: other) { left, right in left.flatMap { narrow($0, right) } }
    }
    return FieldSet(nodes.compactMap { narrow($0, other[$0.element]) })
  }

  /// Merges both sets in a single pass, element by element, and omits empty nodes.
  private func combined(with other: FieldSet, _ combine: (Node?, Node?) -> Node?) -> FieldSet {
    var result: [Node] = []
    result.reserveCapacity(nodes.count)
    var left = 0
    var right = 0
    while left < nodes.count || right < other.nodes.count {
      let order: PathElement.Order =
        if left == nodes.count {
          .after
        } else if right == other.nodes.count {
          .before
        } else {
          PathElement.compare(nodes[left].element, other.nodes[right].element)
        }
      let node = combine(
        order == .after ? nil : nodes[left], order == .before ? nil : other.nodes[right])
      if let node, !node.isEmpty { result.append(node) }
      if order != .after { left += 1 }
      if order != .before { right += 1 }
    }
    return FieldSet(ascending: result)
  }

  /// Creates a set from nodes that are already sorted and non-empty.
  private init(ascending nodes: [Node]) {
    self.nodes = nodes
  }
}

// MARK: - FieldsV1

extension FieldSet {
  /// The set in `fieldsV1` form (meta/v1 FieldsV1): `{"f:spec":{"f:replicas":{}}}`. `.` marks a
  /// path that is a member and also has members below it.
  public var json: JSONObject { json(isMember: false) }

  private func json(isMember: Bool) -> JSONObject {
    var members: [JSONObject.Member] = []
    members.reserveCapacity(nodes.count + 1)
    if isMember && !isEmpty {
      members.append(JSONObject.Member(name: ".", value: .object(JSONObject())))
    }
    for node in nodes {
      let children = node.children.json(isMember: node.isMember)
      members.append(JSONObject.Member(name: node.element.memberName, value: .object(children)))
    }
    return JSONObject(distinct: members)
  }

  /// The same as `json`, but held as text if possible, so that no tree is built.
  var compactJSON: JSONObject {
    var buffer = ByteBuffer(capacity: 512)
    write(into: &buffer)
    return JSONObject(compactText: buffer.take()) ?? json
  }

  /// Writes `json` as compact text.
  func write(into buffer: inout ByteBuffer, isMember: Bool = false) {
    buffer.write(UInt8(ascii: "{"))
    if isMember && !isEmpty { buffer.write(#"".":{},"#) }
    if let cachedText { buffer.write(cachedText.bytes) } else { writeNodes(into: &buffer) }
    buffer.write(UInt8(ascii: "}"))
  }

  private func writeNodes(into buffer: inout ByteBuffer) {
    for index in nodes.indices {
      if index > 0 { buffer.write(UInt8(ascii: ",")) }
      nodes.withElement(at: index) { node in
        node.element.writeMemberName(into: &buffer)
        buffer.write(UInt8(ascii: ":"))
        node.children.write(into: &buffer, isMember: node.isMember)
      }
    }
  }

  /// An equal set that holds the text of each node's children. Set operations keep the children
  /// that they do not change, so their results are also written faster.
  var withCachedText: FieldSet {
    var set = self
    for index in nodes.indices {
      var buffer = ByteBuffer()
      nodes[index].children.writeNodes(into: &buffer)
      set.nodes[index].children.cachedText = CachedText(buffer.take())
    }
    return set
  }

  /// Parses a `fieldsV1`. Throws for input that Kubernetes' decoder rejects.
  public init(_ json: JSONObject) throws(FieldSetError) {
    var nodes: [Node] = []
    nodes.reserveCapacity(json.count)
    for member in json.members where member.name != "." {
      guard let element = try PathElement(memberName: member.name) else { continue }
      guard let childObject = member.value.object else { throw .notAnObject(member.name) }
      let children = try FieldSet(childObject)
      nodes.append(
        Node(element, isMember: childObject["."] != nil || children.isEmpty, children: children))
    }
    self.init(nodes)
  }
}
