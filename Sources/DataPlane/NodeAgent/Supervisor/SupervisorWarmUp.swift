import Base
import ImageStoreCore
import JSON
import Linux
import NodeAgentCore

/// Runs the logic of a container start without side effects, to warm up the process.
///
/// Swift instantiates the metadata of a generic type on first use. After this dry run in the
/// `SupervisorForkServer`, forked supervisors already have that metadata, in shared memory.
enum SupervisorWarmUp {
  static func run() throws {
    var spec = ContainerSpec(
      name: "main", arguments: ["true"], environment: [EnvironmentVariable("NAME", "value")])
    spec.oci = OCIContainer(imageName: "image", image: UnpackedImage(id: "id"))
    var sandbox = Sandbox(id: "id")
    sandbox.mounts = [BindMount(source: "/source", target: "/target")]
    var desiredState = DesiredPodState(
      generation: 1, containers: [DesiredContainerState(spec: spec, attempt: 1)])
    desiredState.sandbox = sandbox
    try planBundle(of: spec, in: sandbox)
    try simulateSupervision(DesiredPodState(decoding: desiredState.encoded))
  }

  private static func simulateSupervision(_ desiredState: DesiredPodState) throws {
    var supervision = PodSupervisorCore(observedState: ObservedPodState())
    var effects: [PodSupervisorCore.Effect] = []
    let moment = ClockReading(instant: Machine.now(), wall: Machine.wallTime())
    supervision.step(
      [.start(boot: "", found: [:]), .desiredStateChanged(desiredState)], at: moment, into: &effects
    )
    _ = try ObservedPodState(decoding: supervision.observedState.encoded)
  }

  private static func planBundle(of spec: ContainerSpec, in sandbox: Sandbox) throws {
    let group = try ContainerCgroups(PodDirectory("/rehearsal")).pod
    let host = try ContainerHostProperties.read(podGroup: group, withDevices: false)
    var plan = OCIBundlePlan(spec, in: sandbox, on: host)
    plan.accounts = ImageAccounts(passwd: "root:x:0:0::/root:", group: "root:x:0:")
    let process = try plan.makeContainerProcess()
    _ = (process.encoded, plan.makeConfigJSON(process, root: "/", cgroup: "/").text())
    _ = (Signal(stopSignal: ""), RuncInvocation.environment)
  }
}
