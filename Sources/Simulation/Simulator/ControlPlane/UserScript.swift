import Base
import Objects
import ReconcilerKit

/// The user's actions for one seed, and the end state that they must produce regardless of faults.
struct UserScript {
  /// The features that the reconcilers under test support. The script uses no others.
  struct SupportedFeatures: Hashable {
    var hasDeployments: Bool
    /// Objects with dependents may be deleted.
    var hasGarbageCollection: Bool
    var hasNamespaces: Bool
    /// The names of the quotas that count pods in the default namespace.
    var quotas: [String]

    init(reconcilers: [String], hasQuotas: Bool) {
      quotas = hasQuotas ? ["all", "pods"] : []
      hasDeployments = reconcilers.contains("deployment")
      hasGarbageCollection = reconcilers.contains { $0.hasPrefix("garbage") }
      hasNamespaces = reconcilers.contains("namespace")
    }
  }

  enum Action: Hashable {
    /// Creates a Deployment or ReplicaSet, after any earlier one with its name is deleted.
    case apply(UserWorkload)
    /// Updates the replicas, template and paused state of an existing workload.
    case change(UserWorkload)
    case deletePod(of: UserWorkload, graceSeconds: Int64?)
    case delete(UserWorkload, DeleteOptions.Propagation)
    /// Waits until the workload has adopted the orphans of an earlier one with its name.
    case awaitAdoption(UserWorkload)
    /// Adds a finalizer to the workload or to one of its pods.
    case addFinalizer(UserWorkload, isPod: Bool)
    /// Removes the user's finalizers from all objects.
    case removeFinalizers
    /// Maintains a pod with a fixed name, recreating it whenever it is deleted, as a StatefulSet
    /// does.
    case maintainNamedPod(String)
    case deleteNamedPod(String)
    case createNamespace(String)
    case createQuota(String)
    case deleteNamespace(String)
    case rest
  }

  let scope: SupportedFeatures
  private(set) var actions: [Action] = []
  /// The expected end state.
  private(set) var workloads: [UserWorkload] = []
  private(set) var namedPods: [String] = []
  private(set) var namespaces: [String] = []

  init(random: inout PRNG, actionCount: Int, scope: SupportedFeatures) {
    self.scope = scope
    // The namespace reconciler also creates this namespace, so either of the two may create it.
    actions.append(.createNamespace("default"))
    actions += scope.quotas.map(Action.createQuota)
    addWorkload("web", in: "default", &random)
    for _ in 0..<actionCount { addAction(&random) }
    // Resume paused workloads, or their rollouts would never finish.
    for position in workloads.indices where workloads[position].isPaused {
      workloads[position].isPaused = false
      actions.append(.change(workloads[position]))
    }
    actions.append(.removeFinalizers)
  }

  private mutating func addWorkload(_ name: String, in namespace: String, _ random: inout PRNG) {
    let isDeployment = scope.hasDeployments && random.randomBool(Probability(4, in: 5))
    var workload = UserWorkload(
      kind: isDeployment ? .deployment : .replicaSet, namespace: namespace, name: name)
    workload.replicas = 1 + random.randomBelow(3)
    workload.strategy =
      switch random.randomBelow(5) {
      case 0: .recreate
      case 1: .rolling(surge: 0, unavailable: 1)
      case 2: .rolling(surge: 1, unavailable: 1)
      default: .rolling(surge: 1, unavailable: 0)
      }
    workloads.append(workload)
    actions.append(.apply(workload))
  }

  private mutating func addAction(_ random: inout PRNG) {
    guard !workloads.isEmpty else { return addWorkload("web", in: "default", &random) }
    let position = random.randomBelow(workloads.count)
    switch random.randomBelow(100) {
    case 0..<20: changeWorkload(position) { $0.replicas = $0.replicas % 3 + 1 }
    case 20..<27: changeWorkload(position) { $0.replicas = 0 }
    case 27..<50 where workloads[position].kind == .deployment:
      let version = 1 + random.randomBelow(3)
      changeWorkload(position) { $0.version = version }
    case 50..<55 where workloads[position].kind == .deployment:
      changeWorkload(position) { $0.isPaused.toggle() }
    case 55..<63:
      actions.append(.deletePod(of: workloads[position], graceSeconds: random.oneIn(3) ? 0 : nil))
    case 63..<71 where scope.hasGarbageCollection: replaceWorkload(position, &random)
    case 71..<78:
      actions += [.addFinalizer(workloads[position], isPod: true)]
      if random.oneIn(2) { actions += [.rest, .removeFinalizers] }
    case 78..<87: createOrDeleteNamedPod(&random)
    case 87..<92 where scope.hasNamespaces: createOrDeleteNamespace(&random)
    case 92..<95 where workloads.count < 2:
      let isFree = !workloads.contains { $0.namespace == "default" && $0.name == "web" }
      addWorkload(isFree ? "web" : "api", in: "default", &random)
    default: actions.append(.rest)
    }
  }

  private mutating func changeWorkload(_ position: Int, _ body: (inout UserWorkload) -> Void) {
    body(&workloads[position])
    actions.append(.change(workloads[position]))
  }

  /// Deletes a workload. Its orphans are adopted by the next workload with the same kind and name.
  private mutating func replaceWorkload(_ position: Int, _ random: inout PRNG) {
    let old = workloads.remove(at: position)
    let propagation: DeleteOptions.Propagation = random.pick([.background, .foreground, .orphan])
    let hasFinalizer = random.oneIn(3)
    if hasFinalizer { actions.append(.addFinalizer(old, isPod: false)) }
    actions.append(.delete(old, propagation))
    if hasFinalizer { actions += [.rest, .removeFinalizers] }
    // A finalizer on a dependent blocks foreground deletion, so the name would never become free.
    if propagation == .foreground { actions.append(.removeFinalizers) }
    if propagation == .orphan {
      workloads.append(old)
      actions += [.apply(old), .awaitAdoption(old)]
    } else if random.randomBool(Probability(2, in: 3)) {
      addWorkload(old.name, in: old.namespace, &random)
    }
  }

  private mutating func createOrDeleteNamedPod(_ random: inout PRNG) {
    let name = "db-\(random.randomBelow(2))"
    if namedPods.contains(name) {
      actions.append(.deleteNamedPod(name))
    } else {
      namedPods.append(name)
      actions.append(.maintainNamedPod(name))
    }
  }

  private mutating func createOrDeleteNamespace(_ random: inout PRNG) {
    guard namespaces.isEmpty else {
      namespaces = []
      workloads.removeAll { $0.namespace == "team" }
      actions += [.deleteNamespace("team"), .removeFinalizers]
      return
    }
    namespaces = ["team"]
    actions.append(.createNamespace("team"))
    addWorkload("job", in: "team", &random)
  }
}
