import Base

/// The Marathon deployments in order. They are the complete state: the apps and groups at any
/// version result from applying the deployments up to that version.
struct DeploymentHistory {
  let deployments: [Deployment]
  let running: [Deployment]
  let tree: AppTree
  /// The number of stored deployments that are older than the retention limit. Other deployments
  /// from the same period may have been deleted.
  private let oldCount: Int

  init(_ stored: [Deployment] = [], limit: Int = MarathonLimits.deploymentsRetained) {
    let cancelled = Set(stored.flatMap(\.cancels))
    deployments = stored.sorted { $0.number < $1.number }.map { deployment in
      var deployment = deployment
      if deployment.phase == .running, cancelled.contains(deployment.id) {
        deployment.phase = .cancelled
      }
      return deployment
    }
    running = deployments.filter { $0.phase == .running }
    tree = deployments.reduce(into: AppTree()) { $1.apply(to: &$0) }
    oldCount = max(deployments.count - limit, 0)
  }

  var nextNumber: Int { (deployments.last?.number ?? 0) + 1 }

  /// Returns an editable copy of the app tree for the next version. Its timestamp is later than
  /// that of the last version, even if the clock was set back.
  func makeAppTreeDraft(at now: WallTime) -> AppTreeDraft {
    let earliest = WallTime(milliseconds: (deployments.last?.version.milliseconds ?? 0) + 1)
    return AppTreeDraft(from: tree, version: max(now, earliest))
  }

  func historyUpToDeployment(_ number: Int) -> DeploymentHistory {
    DeploymentHistory(deployments.filter { $0.number <= number })
  }

  /// Returns the versions of an app since it was last created, the newest first.
  func versions(ofApp id: PathID) -> [App] {
    deployments.reversed().compactMap { $0.apps[id] }.prefix { $0 != nil }.compactMap(\.self)
  }

  func app(_ id: PathID, at version: String) throws(MarathonError) -> App {
    let time = WallTime(rfc3339: version)
    guard let app = versions(ofApp: id).first(where: { $0.version == time }) else {
      throw .notFound("App", id, version: version)
    }
    return app
  }

  /// Returns, for each group, the versions in which the group or its contents changed, newest
  /// first.
  func groupVersions() -> [PathID: [WallTime]] {
    var versions: [PathID: [WallTime]] = [:]
    // Deployments older than the retention limit count as one version, because the states between
    // them are no longer known.
    let horizon = deployments.prefix(oldCount).last?.version
    for deployment in deployments.reversed() {
      let version = max(deployment.version, horizon ?? deployment.version)
      for id in deployment.changedIDs.flatMap({ [$0] + $0.ancestors })
      where versions[id]?.last != version {
        versions[id, default: []].append(version)
      }
    }
    return versions
  }

  /// Returns the history up to a version at which the group existed.
  func groupHistory(_ id: PathID, at version: String) throws(MarathonError) -> DeploymentHistory {
    let time = WallTime(rfc3339: version)
    let last = deployments.dropFirst(max(oldCount - 1, 0)).first { $0.version == time }
    guard let past = last.map({ historyUpToDeployment($0.number) }), past.tree.groups[id] != nil
    else { throw .notFound("Group", id, version: version) }
    return past
  }

  /// The old deployments that can be deleted, in any order, without affecting a retained version or
  /// the rollback of a running deployment.
  var obsolete: [Deployment] {
    let old = deployments.prefix(oldCount)
    let needed = Self.neededDeploymentNumbers(among: old, for: \.apps).union(
      Self.neededDeploymentNumbers(among: old, for: \.groups))
    return old.dropLast().filter { $0.phase != .running && !needed.contains($0.number) }
  }

  private static func neededDeploymentNumbers<Value>(
    among old: ArraySlice<Deployment>, for changes: (Deployment) -> [PathID: Value?]
  ) -> Set<Int> {
    var needed: Set<Int> = []
    var latest: [PathID: Int] = [:]
    for deployment in old {
      // A deployment that removes an app or group must be kept only while an earlier deployment
      // still contains that app or group.
      for (id, value) in changes(deployment) where value != nil || latest[id] != nil {
        let earlier = latest.updateValue(deployment.number, forKey: id)
        if let earlier, deployment.phase == .running { needed.insert(earlier) }
      }
    }
    return needed.union(latest.values)
  }
}
