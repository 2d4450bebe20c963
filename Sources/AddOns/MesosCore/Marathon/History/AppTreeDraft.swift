import Base
import HTTP
import JSON
import KubeClientCore

/// The next version of the tree of apps and groups, while a request edits it.
struct AppTreeDraft {
  let original: AppTree
  let version: WallTime
  private(set) var tree: AppTree
  private var ports: ServicePortAllocator

  init(from original: AppTree, version: WallTime) {
    self.original = original
    self.version = version
    tree = original
    ports = ServicePortAllocator(
      used: original.apps.flatMap { $1.definition.task.ports.map(\.service) })
  }

  // MARK: - Apps

  /// Creates or changes an app. A partial update keeps the fields that it does not name.
  mutating func putApp(_ id: PathID, _ fields: JSONValue, isPartial: Bool, at path: String = "")
    throws(MarathonError)
  {
    let old = original.apps[id]
    let merged = AppUpdate(fields).applied(to: isPartial ? old?.definition : nil)
    let numbered = ports.assignPorts(in: merged, old: old?.definition.task.ports ?? [])
    let definition = try AppDefinition(id, numbered, at: path)
    var app = App(definition: definition, version: version, taskVersion: version)
    if let old, old.definition.task == definition.task { app.taskVersion = old.taskVersion }
    try insert(app)
  }

  mutating func scale(_ id: PathID, to instances: Int) throws(MarathonError) {
    try putApp(id, ["instances": .integer(instances)], isPartial: true)
  }

  mutating func restart(_ id: PathID) throws(MarathonError) {
    try insert(App(definition: tree.app(id).definition, version: version, taskVersion: version))
  }

  /// Inserts an app into the tree. If the app is restored from an earlier version, the tasks of
  /// that version that are still running are kept.
  mutating func insert(_ app: App) throws(MarathonError) {
    if tree.groups[app.id] != nil {
      guard app.id != .root, tree.apps(within: app.id).isEmpty else {
        throw MarathonError(.conflict, "A group with id [\(app.id)] already exists.")
      }
      removeAppOrGroup(app.id)
    }
    try createGroup(app.id.parent)
    var app = app
    app.version = original.apps[app.id]?.version ?? version
    if app != original.apps[app.id] { app.version = version }
    tree.apps[app.id] = app
    guard tree.apps.count <= MarathonLimits.appsMax else {
      throw .invalid("/id", "exceeds the limit of \(MarathonLimits.appsMax) apps")
    }
  }

  mutating func removeAppOrGroup(_ id: PathID) {
    guard tree.apps.removeValue(forKey: id) == nil else { return }
    tree.apps = tree.apps.filter { !id.contains($0.key) }
    tree.groups = tree.groups.filter { !id.contains($0.key) || $0.key == .root }
  }

  // MARK: - Groups

  /// Creates or changes a group. Each list in the request replaces the group's existing list.
  mutating func putGroup(_ id: PathID, _ group: MarathonField) throws(MarathonError) {
    group.allowIgnoredMembers("id", "version")
    group["pods"].rejectUnlessEmpty("create pods with kubectl")
    group["enforceRole"].rejectUnlessEmpty("use a ResourceQuota")
    let dependencies = group["dependencies"].dependencies(of: id)
    let apps = try Self.parseMembers(group["apps"], of: id)
    let groups = try Self.parseMembers(group["groups"], of: id)
    try group.throwIfInvalid()
    try createGroup(id)
    if group["dependencies"].isGiven { tree.groups[id]?.dependencies = dependencies }
    if group["apps"].isGiven, original.groups[id] != nil {
      tree.apps = tree.apps.filter { !id.contains($0.key) || $0.key.parent != id }
    }
    if group["groups"].isGiven {
      let children = original.groups.keys.filter { $0 != id && id.contains($0) && $0.parent == id }
      for child in children where !groups.contains(where: { child.contains($0.id) }) {
        removeAppOrGroup(child)
      }
    }
    for (id, group) in groups { try putGroup(id, group) }
    for (id, app) in apps { try putApp(id, app.value, isPartial: false, at: app.path) }
  }

  /// Reads the ids in an array of apps or groups, which must be unique and inside `group`.
  static func parseMembers(_ list: MarathonField, of group: PathID) throws(MarathonError) -> [(
    id: PathID, field: MarathonField
  )] {
    var seen: Set<PathID> = []
    return try list.elements.map { member throws(MarathonError) in
      let id = try id(of: member, within: group)
      guard seen.insert(id).inserted else { throw .invalid(member.path + "/id", "must be unique") }
      return (id, member)
    }
  }

  static func id(of member: MarathonField, within group: PathID) throws(MarathonError) -> PathID {
    let path = member.path + "/id"
    guard let text = member.value["id"]?.string else { throw .invalid(path, "is required") }
    guard let id = PathID(text, in: group) else { throw .invalid(path, PathID.rule) }
    guard id != group, group.contains(id) else {
      throw .invalid(path, "must be inside the group \(group)")
    }
    return id
  }

  mutating func restore(from earlier: AppTree, where isSelected: (PathID) -> Bool)
    throws(MarathonError)
  {
    tree.apps = tree.apps.filter { !isSelected($0.key) }
    for id in tree.groups.keys where isSelected(id) && earlier.groups[id] == nil {
      if tree.apps(within: id).isEmpty { removeAppOrGroup(id) }
    }
    for id in earlier.groups.keys.filter(isSelected).sorted() {
      try createGroup(id)
      tree.groups[id] = earlier.groups[id]
    }
    for app in earlier.apps(within: .root) where isSelected(app.id) { try insert(app) }
  }

  private mutating func createGroup(_ id: PathID) throws(MarathonError) {
    guard tree.groups[id] == nil else { return }
    guard tree.apps[id] == nil else {
      throw MarathonError(.conflict, "An app with id [\(id)] already exists.")
    }
    try createGroup(id.parent)
    guard tree.groups.count <= MarathonLimits.groupsMax else {
      throw .invalid("/id", "exceeds the limit of \(MarathonLimits.groupsMax) groups")
    }
    tree.groups[id] = AppGroup()
  }
}
