import Base
import JSON

/// One version of an app.
struct App: Equatable {
  let definition: AppDefinition
  var version: WallTime
  /// The version at which the tasks were last replaced. Later versions have only scaled the app.
  var taskVersion: WallTime

  var id: PathID { definition.id }

  var json: JSONValue {
    definition.json.replacing([
      "version": .marathonTimestamp(version),
      "versionInfo": [
        "lastScalingAt": .marathonTimestamp(version),
        "lastConfigChangeAt": .marathonTimestamp(taskVersion),
      ],
    ])
  }
}

struct AppGroup: Equatable {
  /// The IDs of the dependencies, which may be relative.
  var dependencies: [String] = []
}

/// All apps and groups at one version. Every ancestor of an app or of a group is a group.
struct AppTree: Equatable {
  var apps: [PathID: App] = [:]
  var groups: [PathID: AppGroup] = [.root: AppGroup()]

  func app(_ id: PathID) throws(MarathonError) -> App {
    guard let app = apps[id] else { throw .notFound("App", id) }
    return app
  }

  func requireGroup(_ id: PathID) throws(MarathonError) {
    guard groups[id] != nil else { throw .notFound("Group", id) }
  }

  /// Returns the apps at or below an id, in order.
  func apps(within id: PathID) -> [App] {
    apps.keys.filter(id.contains).sorted().compactMap { apps[$0] }
  }

  /// Assigns each app a rank above those of all its dependencies. Throws if there is a cycle.
  func dependencyRanks() throws(MarathonError) -> [PathID: Int] {
    var ranks: [PathID: Int] = [:]
    var trail: [PathID] = []
    // The rank of a group is the highest rank among its apps.
    func computeRank(_ id: PathID) throws(MarathonError) -> Int {
      if let rank = ranks[id] { return rank }
      if let start = trail.firstIndex(of: id) {
        let cycle = (trail[start...] + [id]).map(\.description).joined(separator: " -> ")
        throw .invalid("/dependencies", "must not form a cycle: \(cycle)")
      }
      trail.append(id)
      var rank = 0
      if let app = apps[id] {
        for needed in dependencies(of: app) { rank = max(rank, try computeRank(needed) + 1) }
      } else {
        for app in apps(within: id) { rank = max(rank, try computeRank(app.id)) }
      }
      trail.removeLast()
      ranks[id] = rank
      return rank
    }
    for id in apps.keys.sorted() { _ = try computeRank(id) }
    return ranks
  }

  /// Returns the existing apps and groups that the app or one of its groups depends on.
  private func dependencies(of app: App) -> [PathID] {
    resolve(app.definition.dependencies, from: app.id)
      + app.id.ancestors.flatMap { resolve(groups[$0]?.dependencies ?? [], from: $0) }
  }

  /// Resolves dependency paths. Users write a sibling as both `../db` and `db`, so a path is also
  /// tried from the parent.
  private func resolve(_ paths: [String], from id: PathID) -> [PathID] {
    paths.compactMap { path in
      [id, id.parent].compactMap { PathID(path, in: $0) }.first {
        apps[$0] != nil || groups[$0] != nil
      }
    }
  }
}
