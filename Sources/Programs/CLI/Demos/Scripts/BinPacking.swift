import CLICore
import JSON
import KubeClient
import Objects

extension Demonstration {
  static let binPacking = Demonstration(
    name: "bin-packing",
    summary: "The scheduler spreads or packs pods based on their resource requests."
  ) { session in
    session.printStep(
      "The scheduler places pods based on their resource requests.", "describe nodes")
    let pods = try await session.client.list("/api/v1/pods")
    let nodes = NodeResourceSummary.summaries(of: session.nodes.objects, pods: pods)
    for node in nodes {
      session.printObservation(
        "\(node.name) has \(node[.cpu].free)m of its \(node[.cpu].total)m CPU free")
    }
    // Size the pods so that all eight together leave a third of the free CPU unused on any node.
    let size = max(1, (nodes.map { $0[.cpu].free }.min() ?? 0) / 12)

    let spread = DemoWorkload(name: "spread", cpuMillicores: size)
    session.printStep(
      "By default, the scheduler spreads pods across the nodes.",
      session.kubectlArguments(toDeploy: spread, replicas: 4),
      "set resources deployment spread --requests=cpu=\(size)m")
    try await session.deploy(spread, replicas: 4)
    try await session.awaitReady(4, of: spread.name)

    var packed = DemoWorkload(name: "packed", cpuMillicores: size)
    packed.spec["schedulerName"] = "most-allocated"
    session.printStep(
      "The most-allocated profile fills one node first, which leaves capacity for large pods.",
      "apply -f packed.yaml    # the same, with schedulerName: most-allocated")
    try await session.deploy(packed, replicas: 4)
    let usedNodes = Set(try await session.awaitReady(4, of: packed.name).map(\.node)).count
    try session.checkObservation(
      "the pods use \(usedNodes) of \(nodes.count) nodes", expecting: "one node", usedNodes == 1)

    let large = DemoWorkload(
      name: "large", cpuMillicores: (nodes.map { $0[.cpu].total }.max() ?? 0) + 1)
    session.printStep(
      "A pod that does not fit on any node stays Pending, and its status shows the reason.",
      "apply -f large.yaml    # a pod that requests \(large.cpuMillicores)m CPU")
    try await session.createPod(large)
    let pendingPod = try await session.watch(
      .pod, large.name, for: "the pod to be marked unschedulable"
    ) {
      DemoPod($0).unschedulableMessage != nil
    }
    session.printObservation(DemoPod(pendingPod).statusLine)
  }
}
