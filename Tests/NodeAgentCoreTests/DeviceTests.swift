import Base
import JSON
import Testing

@testable import NodeAgentCore

@Suite struct `Devices of containers` {
  private let plugin = DevicePlugin(socket: "", options: PluginMessage())

  private func allocate(
    _ count: Int, for container: String, after predecessors: Set<String> = [],
    among devices: [String: Bool], own: [DeviceAllocation] = [], others: [DeviceAllocation] = [],
    preferring preferred: [String] = []
  ) throws -> DeviceAllocation {
    let request = DeviceRequest(
      container: container, counts: ["r/r": count], predecessors: predecessors)
    let choice = try DeviceCandidates(
      of: "r/r", for: request, among: devices, own: own, others: others)
    return DeviceAllocation(
      of: choice.chooseDeviceIDs(preferring: preferred), for: choice, by: plugin,
      response: PluginMessage(),
      boot: "")
  }

  @Test func `a plugin cannot choose a device that is allocated, unhealthy or unknown`() throws {
    let devices = ["a": true, "b": true, "c": true, "d": true, "sick": false]
    let other = try allocate(1, for: "c", among: devices)
    let own = try allocate(
      2, for: "c", among: devices, others: [other], preferring: ["a", "sick", "x", "d", "d"])
    #expect(own.ids == ["d", "b"])
    #expect(throws: HostOperationError.self) {
      try allocate(2, for: "c", among: devices, others: [other, own])
    }
  }

  @Test func `concurrent containers that reuse an init container's devices do not share them`()
    throws
  {
    let devices = ["a": true, "b": true, "c": true]
    var own = [try allocate(2, for: "init", among: devices)]
    for name in ["x", "y", "z"] {
      own.append(try allocate(1, for: name, after: ["init"], among: devices, own: own))
    }
    #expect(own.map(\.ids) == [["a", "b"], ["a"], ["b"], ["c"]])
    #expect(try DeviceAllocation.decode(DeviceAllocation.encode(own)) == own)
  }

  @Test func `after a reboot a container keeps its healthy devices`() throws {
    let before = try allocate(2, for: "c", among: ["b": true, "c": true])
    let after = try allocate(2, for: "c", among: ["a": true, "b": false, "c": true], own: [before])
    #expect(after.ids == ["c", "a"])
  }

  private func specs(_ files: [(directory: String, edits: String)]) -> CDISpecs {
    var specs = CDISpecs()
    for (index, file) in files.enumerated() {
      let text =
        "kind: v.com/gpu\ncontainerEdits: {env: [ALL=1]}\n"
        + "devices: [{name: 0, containerEdits: \(file.edits)}, {name: all}]"
      specs.addSpecFile(Bytes(text), file: "\(index).yaml", in: file.directory)
    }
    return specs
  }

  @Test func `a generated CDI spec overrides a static one, and spec-wide edits apply once`() throws
  {
    let specs = specs([("/etc/cdi", "{env: [A=static]}"), ("/var/run/cdi", "{env: [A=generated]}")])
    let edits = try specs.containerEdits(for: ["v.com/gpu=0", "v.com/gpu=all"])
    #expect(edits.environment == ["ALL=1", "A=generated"])
  }

  @Test func `a CDI device that is ambiguous, or cannot be applied, is an error`() {
    let rows: [([(directory: String, edits: String)], String)] = [
      ([("/etc/cdi", "{}"), ("/etc/cdi", "{}")], "defined in both /etc/cdi/0.yaml and"),
      ([("/etc/cdi", "{intelRdt: {closID: a}}")], "0.yaml: containerEdits.intelRdt"),
      ([("/etc/cdi", "{hooks: [{hookName: poststop, path: /x}]}")], "hookName"),
      ([("/etc/cdi", "{{")], "0.yaml is not a valid CDI file"),
    ]
    for (files, words) in rows {
      let failure = #expect(throws: HostOperationError.self) {
        try specs(files).containerEdits(for: ["v.com/gpu=0"])
      }
      #expect(failure?.message.contains(words) == true, "\(words): \(failure?.message ?? "")")
    }
  }

  @Test func `random bytes from a plugin are decoded or rejected without a crash`() {
    var (random, accepted) = (PRNG(seed: 1), 0)
    for _ in 0..<5000 {
      let pieces: [UInt8] = [0, 1, 2, 4, 8, 10, 18, 26, 34, 42, 0x80, 0xFF]
      let bytes = Bytes(
        (0..<random.randomBelow(14)).map { _ in pieces[random.randomBelow(pieces.count)] })
      guard let message = try? PluginMessage(decoding: bytes) else { continue }
      accepted += 1
      var plugin = plugin
      _ = (try? plugin.updateDevices(message), try? VolumeStats(message), try? PluginInfo(message))
      _ = try? CSIDriver(name: "d", socket: "", info: message, capabilities: message)
      guard let edits = try? ContainerEdits(message, onHost: { $0 }) else { continue }
      #expect((try? ContainerEdits(StateFileReader(edits.json))) == edits)
    }
    #expect(accepted > 100)
  }
}
