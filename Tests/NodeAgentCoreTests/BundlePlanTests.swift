import Base
import ImageStoreCore
import JSON
import Testing

@testable import NodeAgentCore

/// Cases that cannot be tested on a single host. test_confinement.py covers the others.
@Suite struct `OCI bundle planning` {
  private let host = ContainerHostProperties(architecture: "amd64", memoryBytes: 1 << 30)
  private let passwd =
    "#ann:x:5:5\nroot:x:0:0::/root\nann:x:1000:1001::/ann\n77:x:0:0\nbig:x:4294967295:0"
  private let group = "staff:x:50:bob,ann\ntorn\nwheel:x:10:root"
  private let profile = """
    {"defaultAction":"SCMP_ACT_ERRNO","archMap":[],"syscalls":[{"name":"read"},
     {"names":["arm"],"includes":{"arches":["arm64"]}},{"names":["other"],"excludes":{"arches":["arm64"]}},
     {"names":["both"],"includes":{"caps":["CAP_KILL","CAP_BPF"]}},
     {"names":["without"],"excludes":{"caps":["CAP_BPF"]}}]}
    """

  private func security(_ containerContext: JSONValue, pod: JSONValue = nil) throws
    -> ContainerSecurityContext
  {
    try ContainerSecurityContext(
      PodReader(["securityContext": containerContext], path: "c"),
      pod: PodReader(["securityContext": pod], path: "spec"))
  }

  private func plan(
    _ containerContext: JSONValue, on other: ContainerHostProperties? = nil,
    imageVolumes: [String] = []
  ) throws -> OCIBundlePlan {
    var spec = ContainerSpec(name: "c", arguments: ["sh"])
    spec.oci = OCIContainer(imageName: "i", image: UnpackedImage(id: "i"))
    spec.oci?.security = try security(containerContext)
    spec.oci?.image.volumes = imageVolumes
    var sandbox = Sandbox(id: "s")
    sandbox.mounts = ["/etc/hosts", "/dev/shm"].map { BindMount(source: "sandbox", target: $0) }
    return OCIBundlePlan(spec, in: sandbox, on: other ?? host)
  }

  private func configuration(_ plan: OCIBundlePlan) throws -> JSONValue {
    plan.makeConfigJSON(try plan.makeContainerProcess(), root: "r", cgroup: "g")
  }

  @Test func `an unsupported or invalid securityContext field is reported by path`() {
    let table: [(JSONValue, JSONValue, String)] = [
      (["new": true], ["newer": 1], "spec.securityContext.newer, c.securityContext.new"),
      (["runAsUser": -1], nil, "c.securityContext.runAsUser"),
      (nil, ["supplementalGroups": [1, 4_294_967_295]], "supplementalGroups[1]"),
      (nil, ["supplementalGroupsPolicy": "Lax"], "supplementalGroupsPolicy"),
      (["capabilities": ["drop": ["NET_RAWW"]]], nil, "capabilities.drop[0]"),
      (["capabilities": ["add": ["CHOWN", "NET_RAWW"]]], nil, #"not "NET_RAWW""#),
      (["readOnlyRootFilesystem": "true"], nil, "readOnlyRootFilesystem"),
      (
        nil, ["seccompProfile": ["type": "Localhost", "localhostProfile": "a/../../b"]],
        "localhostProfile"
      ),
    ]
    for (containerContext, pod, field) in table {
      let error = #expect(throws: PodError.self) { try security(containerContext, pod: pod) }
      #expect(error?.message.contains(field) == true, "\(field)")
    }
  }

  @Test func `individual capabilities take precedence over ALL`() throws {
    let table: [(JSONValue, UInt64)] = [
      (["add": ["ALL"], "drop": ["CHOWN"]], 0x1ff_ffff_fffe),
      (["add": ["cap_bpf", "ALL"], "drop": ["all"]], 1 << 39),
      (["drop": ["CAP_ALL"]], 0),
      (["add": ["CHOWN"], "drop": ["CHOWN"]], 0xa804_25fa),
    ]
    for (lists, bits) in table {
      #expect(try security(["capabilities": lists]).capabilities.rawValue == bits)
    }
  }

  // OCI image specification, config.md, "User".
  @Test func `each format of an image's user is resolved, and none bypasses runAsNonRoot`()
    throws
  {
    let accounts = ImageAccounts(passwd: passwd, group: group)
    let nonRoot = try security(nil, pod: ["runAsNonRoot": true])
    let table: [(String, ids: [UInt32]?, isRefused: Bool)] = [
      ("", [0, 0, 0, 10], true), ("00:5", [0, 5, 5, 10], true), (":5", [0, 5, 5, 10], true),
      ("ann", [1000, 1001, 50, 1001], true), ("1000", [1000, 1001, 50, 1001], false),
      ("ann:staff", [1000, 50, 50], true), ("ann:7", [1000, 7, 7, 50], true),
      ("5:staff", [5, 50, 50], false), ("77", [77, 0, 0], false), ("5:nobody", nil, false),
      ("bob", nil, true), ("big", nil, true), ("4294967295", nil, true),
    ]
    for (name, expected, isRefused) in table {
      let user = try? accounts.resolveUser(for: nonRoot, imageUser: name)
      let ids: [UInt32]? = user.map { [$0.id, $0.group] + $0.groups }
      #expect(ids == expected, "\(name)")
      #expect((nonRoot.nonRootViolation(imageUser: name) != nil) == isRefused, "\(name)")
    }
    let root = try security(["runAsUser": 0], pod: ["runAsNonRoot": true, "runAsUser": 1])
    #expect(root.nonRootViolation(imageUser: "1") == "container's runAsUser breaks non-root policy")
  }

  @Test func `a seccomp rule applies depending on the architecture and capabilities`() throws {
    let parsed = try SeccompProfile(Bytes(profile), path: "p")
    let table: [(String, Capabilities, [String])] = [
      ("amd64", .containerDefault, ["read", "other", "without"]),
      ("arm64", .all, ["read", "arm", "both"]),
    ]
    for (architecture, held, expected) in table {
      let rules = parsed.json(architecture: architecture, capabilities: held)["syscalls"]?.array
      let names = rules?.flatMap { $0["names"]?.stringElements ?? [] }
      #expect(names == expected)
    }
    #expect(throws: HostOperationError.self) { try SeccompProfile("{}", path: "p") }
  }

  @Test
  func `AppArmor profiles and SELinux options are enforced or rejected, depending on the host`()
    throws
  {
    var hostWithModules = host
    hostWithModules.modules = SecurityModules(hasAppArmor: true, enforcesSELinux: true)
    let appArmorContext: JSONValue = [
      "appArmorProfile": ["type": "Localhost", "localhostProfile": "p"]
    ]
    let process = try plan(appArmorContext, on: hostWithModules).makeContainerProcess()
    #expect(process.ociProcessJSON(["sh"], isTerminal: false)["apparmorProfile"] == "p")
    #expect(try ContainerProcessSettings(decoding: process.encoded) == process)
    #expect(throws: HostOperationError.self) { try plan(appArmorContext).makeContainerProcess() }
    let levelled: JSONValue = ["seLinuxOptions": ["level": "s0"]]
    #expect(throws: HostOperationError.self) {
      try plan(levelled, on: hostWithModules).makeContainerProcess()
    }
    #expect(try plan(levelled).makeContainerProcess().allowsDirectEntry)
  }

  @Test func `a privileged container does not run without its named AppArmor profile`() throws {
    let context: JSONValue = [
      "privileged": true, "appArmorProfile": ["type": "Localhost", "localhostProfile": "mine"],
    ]
    #expect(throws: HostOperationError.self) { try plan(context).makeContainerProcess() }
  }

  @Test func `parent mounts come first, and volumes replace the default mounts`() throws {
    var plan = try plan(
      ["readOnlyRootFilesystem": true], imageVolumes: ["/ab", "/a/x", "/", "/x/..", "/proc"])
    plan.volumes = ["/a/b/c", "/dev/shm/", "/a", "/sys"].map { BindMount(source: "v", target: $0) }
    plan.volumes[0].propagation = .hostToContainer
    #expect(plan.imageVolumes == ["/ab"])
    let document = try configuration(plan)
    let mounts = try #require(document["mounts"]?.array)
    let targets = mounts.compactMap { $0["destination"]?.string }.joined(separator: " ")
    try #require(targets == "/proc /dev /dev/pts /dev/mqueue /a /sys /etc/hosts /dev/shm /a/b/c")
    #expect(mounts[6]["options"]?.stringElements.last == "ro")
    #expect(mounts[7]["source"] == "v")
    #expect(document["linux"]?["rootfsPropagation"] == "rslave")
  }

  @Test func `corrupt input never traps, and valid process settings survive encoding and decoding`()
    throws
  {
    let context = """
      {"runAsUser":1000,"runAsGroup":2147483647,"runAsNonRoot":true,"procMount":"Unmasked",
       "capabilities":{"add":["BPF"]},"allowPrivilegeEscalation":false,"readOnlyRootFilesystem":true,
       "seccompProfile":{"type":"Localhost","localhostProfile":"a/b"},"seLinuxOptions":{"level":"s0"}}
      """
    var random = PRNG(seed: 5)
    func corrupted(_ text: String) -> Bytes {
      let characters = Array(":,\n-09/ \0".utf8) + [0xff]
      return Bytes(
        text.utf8.map {
          random.randomBelow(150) == 0 ? characters[random.randomBelow(characters.count)] : $0
        })
    }
    var parsedCount = 0
    for _ in 0..<1000 {
      let accounts = ImageAccounts(passwd: corrupted(passwd).text, group: corrupted(group).text)
      guard let containerContext = try? JSONValue(parsing: corrupted(context)),
        var plan = try? plan(containerContext)
      else {
        continue
      }
      plan.accounts = accounts
      plan.seccomp = try? SeccompProfile(corrupted(profile), path: "p")
      _ = try configuration(plan)
      _ = try? ContainerProcessSettings(
        decoding: corrupted(plan.makeContainerProcess().encoded.text))
      let read = try security(
        containerContext, pod: ["fsGroup": 3, "supplementalGroupsPolicy": "Strict"])
      #expect(try ContainerSecurityContext(StateFileReader(holding: read.json)) == read)
      parsedCount += 1
    }
    #expect(parsedCount > 100)
  }
}
