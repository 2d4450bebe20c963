import JSON
import Objects

extension Demonstration {
  static let limits = Demonstration(
    name: "limits", summary: "A pod is throttled at its CPU limit, and killed at its memory limit.",
    needsContainers: true
  ) { session in
    let resources: JSONValue = ["limits": ["cpu": "200m", "memory": "32Mi"]]
    var busy = DemoWorkload(name: "busy")
    busy.script =
      "until grep -hs \"nr_throttled ..\" /sys/fs/cgroup/cpu.stat /sys/fs/cgroup/cpu/cpu.stat | grep .; do :; done"
    busy.container["resources"] = resources
    session.printStep(
      "A pod with a limit of 200m CPU computes until the kernel has paused it ten times.")
    try await session.createPod(busy)
    session.printObservation(
      "busy read its CPU statistics: \(try await session.awaitOutput(of: busy.name).joined())")

    var large = DemoWorkload(name: "large", script: "text=a; while :; do text=$text$text; done")
    large.container["resources"] = resources
    session.printStep("A pod with a limit of 32Mi keeps doubling its memory.", "get pod large")
    try await session.createPod(large)
    let pod = try await session.watch(.pod, large.name, for: "pod large to end") {
      DemoPod($0).isTerminal
    }
    let state = DemoPod(pod).statusLine
    try session.checkObservation(
      state, expecting: "the reason OOMKilled", state.contains("OOMKilled"))
    session.printStep(
      "One pod cannot be larger than its node. To use more pods, see `keelson demo scaling`.")
  }
}
