import Base
import ClusterCore
import Testing

private let series = BackupSeries(.scheduled, host: "c1", clusterID: "0a1b2c3d")
private let layout = ClusterLayout(
  members: ["s1"], nodes: ["n1"], addOns: ["monitoring"], backups: [series])

private let samples: [ClusterLayout.Kind: [String]] = [
  .state: [
    "cluster.json", "kubeconfig.new", "store/s1/wal", "nodes/n1/pods", "nodes/n1/lease",
    "nodes/n1/manifests/scheduler-1.yaml", "nodes/n1/volumes/.pvc-2", "images/blobs",
    "logs/n1-dns.log.1", "logs/addon-monitoring.log", "run/scheduler-2.lease.crashes",
    "pki/api-ca-next.key", "pki/node-ca.denied.json", "pki/clients/root.key",
    "addons/monitoring/addon.json", "history/apiserver-2", "previous/keelson",
  ],
  .volume: ["nodes/n1/volumes/pvc-1", "nodes/old/volumes/.deleted/pvc-3"],
  .otherData: ["addons/monitoring/data/wal"],
  .backup: [
    "backups/scheduled-c1-0a1b2c3d-20260131T120000Z.tar.enc",
    "backups/pre-upgrade-c1-0a1b2c3d-20260131T120000Z.db.00ff00ff.partial",
  ],
  .backupKey: ClusterLayout.backupKeys,
  .foreign: [
    "index.html", "images/cat.jpg", "logs/access.log", "run/nginx.pid", "pki/server.key",
    "pki/clients/notes", "store/own", "store/s1/lost+found", "nodes/other/notes",
    "nodes/n1/seccomp", "nodes/n1/manifests/web.yaml", "nodes/n1/volumes/notes", "addons/mine",
    "history/2020", "previous/site", "backups/manual.tar.enc",
    "backups/scheduled-c1-ffffffff-20260131T120000Z.tar",
  ],
]

private func ancestors(of path: String) -> [String] {
  path.split(atLast: "/").map { [String($0.before)] + ancestors(of: String($0.before)) } ?? []
}

@Suite struct `Purge plan` {
  @Test func `the layout knows the cluster's files, and no others`() {
    for (kind, paths) in samples {
      for path in paths {
        #expect(layout.kind(of: path) == kind, "\(path)")
        #expect(ancestors(of: path).allSatisfy { layout.kind(of: $0) == .directory }, "\(path)")
      }
    }
  }

  @Test(arguments: [false, true], [false, true])
  func `a purge removes only what was requested, and lists every loss`(data: Bool, backups: Bool) {
    let all = samples.values.joined().sorted()
    for seed in 0..<200 {
      let files = all.enumerated().filter { ($0.offset * 7 + 3) * (seed + 1) % 211 % 3 > 0 }
        .map(\.element)
      let paths = Set(files + files.flatMap(ancestors) + ["cluster.json"]).sorted()
      let plan = PurgePlan(
        paths.map { .init($0, layout.kind(of: $0)) }, deletesData: data, deletesBackups: backups)
      let removed = plan.removals.map(\.path)
      let left = paths.filter { !removed.contains($0) }
      func isRemoved(_ kind: ClusterLayout.Kind) -> Bool {
        plan.removals.contains { $0.kind == kind }
      }
      #expect(!isRemoved(.foreign) && !left.contains { layout.kind(of: $0) == .state })
      #expect(data || !isRemoved(.volume) && !isRemoved(.otherData))
      #expect(backups || !isRemoved(.backup) && !isRemoved(.backupKey))
      #expect(!isRemoved(.backupKey) || !left.contains { $0.hasPrefix("backups/") })
      let precious = [.volume, .backup, .backupKey].flatMap { samples[$0] ?? [] }
      #expect(plan.losses.map(\.path) == removed.filter(precious.contains))
      // A directory is empty when it is removed, and the record of the cluster goes last.
      for (index, path) in removed.enumerated() {
        #expect(!(left + removed[index...]).contains { $0.hasPrefix(path + "/") }, "\(path)")
      }
      #expect(removed.last == "cluster.json")
    }
  }
}
