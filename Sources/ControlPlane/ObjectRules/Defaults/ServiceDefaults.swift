import Base
import JSON
import Objects

/// The Service defaults that depend on other fields, and the cleanup of fields after a type change
/// (SetDefaults_Service, registry/core/service).
enum ServiceDefaults {
  private typealias Spec = CoreV1.ServiceSpec

  static func apply(to object: inout JSONObject) {
    ConstantDefaults.service.apply(to: &object)
    var spec = CoreV1.Service(object).spec
    spec.editEach(of: \.ports) { port in
      guard port.json.contains("port"), [nil, .int(0), .string("")].contains(port.targetPort)
      else { return }
      port.targetPort = .int(Int32(clamping: port.port))
    }
    setAffinityConfig(of: &spec)
    setPolicies(of: &spec)
    if spec != CoreV1.Service(object).spec { object[as: CoreV1.Service.self].spec = spec }
  }

  static func fillClusterIPs(_ object: inout JSONObject) {
    fillClusterIPs(of: &object[as: CoreV1.Service.self].spec, allocated: [])
  }

  /// Fills `clusterIPs` for a client that sets only `clusterIP`. This is separate from defaulting,
  /// because an update that omits the list must not lose the second address.
  private static func fillClusterIPs(of spec: inout Spec, allocated: [String]) {
    guard !spec.clusterIP.isEmpty, spec.clusterIPs.isEmpty else { return }
    spec.clusterIPs = allocated.first == spec.clusterIP ? allocated : [spec.clusterIP]
  }

  private static func setAffinityConfig(of spec: inout Spec) {
    switch spec.sessionAffinity {
    case "None": spec.sessionAffinityConfig = nil
    case "ClientIP" where spec.sessionAffinityConfig?.clientIP?.timeoutSeconds == nil:
      spec.sessionAffinityConfig = .init { $0.clientIP = .init { $0.timeoutSeconds = 10_800 } }
    default: break
    }
  }

  private static func setPolicies(of spec: inout Spec) {
    if ServiceSpecFields(spec.json).isExternallyAccessible, spec.externalTrafficPolicy.isEmpty {
      spec.externalTrafficPolicy = "Cluster"
    }
    let hasAddress = ["ClusterIP", "LoadBalancer", "NodePort"].contains(spec.type)
    if hasAddress, spec.internalTrafficPolicy == nil { spec.internalTrafficPolicy = "Cluster" }
    if spec.type == "LoadBalancer", spec.allocateLoadBalancerNodePorts == nil {
      spec.allocateLoadBalancerNodePorts = true
    }
  }

  // MARK: - Updates

  /// Preserves allocated values that an update omits, and drops fields that the new type does not
  /// use (patchAllocatedValues, dropTypeDependentFields, NormalizeClusterIPs).
  static func prepareForUpdate(_ object: inout JSONObject, _ old: JSONObject) {
    let before = CoreV1.Service(old).spec
    var service = CoreV1.Service(object)
    fillClusterIPs(of: &service.spec, allocated: before.clusterIPs)
    updateAddresses(of: &service.spec, before)
    preserveNodePorts(of: &service.spec, before)
    dropUnusedFields(of: &service.spec, before)
    // Clear the load balancer status. Otherwise the proxies would serve the old addresses again if
    // the type is changed back.
    if service.spec.type != "LoadBalancer", !service.status.loadBalancer.isEmpty {
      service.status.loadBalancer = .empty
    }
    object = service.json
  }

  private static func updateAddresses(of spec: inout Spec, _ before: Spec) {
    let (old, new) = (ServiceSpecFields(before.json), ServiceSpecFields(spec.json))
    if old.needsAddress, new.needsAddress {
      if spec.clusterIP.isEmpty { spec.clusterIP = before.clusterIP }
      if spec.clusterIP == before.clusterIP {
        if spec.clusterIPs.isEmpty { spec.clusterIPs = before.clusterIPs }
        if spec.ipFamilies.isEmpty { spec.ipFamilies = before.ipFamilies }
        if spec.ipFamilyPolicy == nil { spec.ipFamilyPolicy = before.ipFamilyPolicy }
      }
    }
    let (address, isListUnchanged) = (spec.clusterIP, spec.clusterIPs == before.clusterIPs)
    if address != before.clusterIP, isListUnchanged, !before.clusterIPs.isEmpty {
      spec.clusterIPs = address.isEmpty ? [] : [address] + before.clusterIPs.dropFirst()
    }
    guard old.needsAddress, !new.needsAddress else { return }
    if address == before.clusterIP, isListUnchanged { (spec.clusterIP, spec.clusterIPs) = ("", []) }
    if spec.ipFamilies == before.ipFamilies { spec.ipFamilies = [] }
    if spec.ipFamilyPolicy == before.ipFamilyPolicy { spec.ipFamilyPolicy = nil }
    if spec.internalTrafficPolicy == before.internalTrafficPolicy {
      spec.internalTrafficPolicy = nil
    }
  }

  /// A port keeps its node port as long as its name is unchanged.
  private static func preserveNodePorts(of spec: inout Spec, _ before: Spec) {
    let (old, new) = (ServiceSpecFields(before.json), ServiceSpecFields(spec.json))
    if old.needsHealthPort, new.needsHealthPort, spec.healthCheckNodePort == 0 {
      spec.healthCheckNodePort = before.healthCheckNodePort
    }
    let types = ["LoadBalancer", "NodePort"]
    guard types.contains(before.type), types.contains(spec.type) else { return }
    let byName = Dictionary(grouping: before.ports, by: \.name)
    let used = Set(spec.ports.map(\.nodePort))
    spec.editEach(of: \.ports) { port in
      guard port.nodePort == 0, let previous = byName[port.name]?.last?.nodePort,
        !used.contains(previous)
      else { return }
      port.nodePort = previous
    }
  }

  private static func dropUnusedFields(of spec: inout Spec, _ before: Spec) {
    let (old, new) = (ServiceSpecFields(before.json), ServiceSpecFields(spec.json))
    func clearIfUnchanged<Value: Equatable>(_ field: WritableKeyPath<Spec, Value>) {
      guard spec[keyPath: field] == before[keyPath: field] else { return }
      spec[keyPath: field] = Spec.empty[keyPath: field]
    }
    if old.needsHealthPort, !new.needsHealthPort { clearIfUnchanged(\.healthCheckNodePort) }
    if before.type == "LoadBalancer", spec.type != "LoadBalancer" {
      clearIfUnchanged(\.allocateLoadBalancerNodePorts)
      clearIfUnchanged(\.loadBalancerClass)
    }
    if old.isExternallyAccessible, !new.isExternallyAccessible {
      clearIfUnchanged(\.externalTrafficPolicy)
    }
    let hadPorts = before.type == "NodePort" || before.type == "LoadBalancer"
    guard hadPorts, spec.type == "ClusterIP" || spec.type == "ExternalName" else { return }
    // Adding or removing ports does not prevent dropping the node ports, but a newly specified node
    // port does.
    let known = Set(before.ports.map(\.nodePort)).union([0])
    guard spec.ports.allSatisfy({ known.contains($0.nodePort) }) else { return }
    spec.editEach(of: \.ports) { $0.nodePort = 0 }
  }
}
