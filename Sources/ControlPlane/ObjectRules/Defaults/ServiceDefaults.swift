import Base
import JSON
import Objects

/// The Service defaults that depend on other fields, and the cleanup of fields after a type change
/// (SetDefaults_Service, registry/core/service).
enum ServiceDefaults {
  static func apply(to object: inout JSONObject) {
    DefaultRows.service.apply(to: &object)
    Defaults.edit("spec", of: &object) { spec in
      let before = spec
      ports(of: &spec)
      affinity(of: &spec)
      policies(of: &spec)
      return spec != before
    }
  }

  static func complete(_ object: inout JSONObject) {
    object.edit("spec") { listAddresses(of: &$0, allocated: []) }
  }

  /// Fills `clusterIPs` for a client that knows only `clusterIP`. This is not a default, because an
  /// update that omits the list must not lose the second address.
  private static func listAddresses(of spec: inout JSONObject, allocated: [String]) {
    guard let address = spec["clusterIP"]?.string, !address.isEmpty,
      ServiceSpecFields(spec).addresses.isEmpty
    else { return }
    spec["clusterIPs"] = .strings(allocated.first == address ? allocated : [address])
  }

  private static func ports(of spec: inout JSONObject) {
    guard case .array(var ports)? = spec["ports"] else { return }
    var isChanged = false
    for (position, port) in ports.enumerated() {
      guard var object = port.object, let number = object["port"] else { continue }
      let target = IntOrString(json: object["targetPort"])
      guard target == nil || target == .int(0) || target == .string("") else { continue }
      object["targetPort"] = number
      ports[position] = .object(object)
      isChanged = true
    }
    if isChanged { spec["ports"] = .array(ports) }
  }

  private static func affinity(of spec: inout JSONObject) {
    switch spec["sessionAffinity"]?.string ?? "" {
    case "None": spec["sessionAffinityConfig"] = nil
    case "ClientIP" where spec["sessionAffinityConfig"]?["clientIP"]?["timeoutSeconds"] == nil:
      spec["sessionAffinityConfig"] = ["clientIP": ["timeoutSeconds": 10_800]]
    default: break
    }
  }

  private static func policies(of spec: inout JSONObject) {
    let current = ServiceSpecFields(spec)
    if current.isExternallyAccessible, (spec["externalTrafficPolicy"]?.string ?? "").isEmpty {
      spec["externalTrafficPolicy"] = "Cluster"
    }
    let hasAddress = ["ClusterIP", "LoadBalancer", "NodePort"].contains(current.type)
    if hasAddress, spec["internalTrafficPolicy"]?.string == nil {
      spec["internalTrafficPolicy"] = "Cluster"
    }
    let field = "allocateLoadBalancerNodePorts"
    if current.type == "LoadBalancer", spec[field]?.bool == nil { spec[field] = true }
  }

  // MARK: - Updates

  /// Preserves allocated values that an update omits, and drops fields that the new type does not
  /// use (patchAllocatedValues, dropTypeDependentFields, NormalizeClusterIPs).
  static func beforeUpdate(_ object: inout JSONObject, _ old: JSONObject) {
    let before = ServiceSpecFields(old["spec"]?.object ?? JSONObject())
    object.edit("spec") { spec in
      listAddresses(of: &spec, allocated: before.addresses)
      addresses(of: &spec, before)
      preserveNodePorts(of: &spec, before)
      dropUnused(of: &spec, before)
    }
    // Otherwise the proxies would serve the old addresses again if the type is changed back.
    if object["spec"]?["type"] != "LoadBalancer", object["status"]?["loadBalancer"] != nil {
      object.edit("status") { $0["loadBalancer"] = [:] }
    }
  }

  private static func addresses(of spec: inout JSONObject, _ before: ServiceSpecFields) {
    let current = ServiceSpecFields(spec)
    let oldAddress = before.json["clusterIP"]?.string ?? ""
    var address = spec["clusterIP"]?.string ?? ""
    if before.needsAddress, current.needsAddress {
      if address.isEmpty {
        spec["clusterIP"] = before.json["clusterIP"]
        address = oldAddress
      }
      if address == oldAddress, current.addresses.isEmpty {
        spec["clusterIPs"] = before.json["clusterIPs"]
      }
      for field in ["ipFamilies", "ipFamilyPolicy"]
      where spec[field]?.isNull ?? true && address == oldAddress {
        spec[field] = before.json[field]
      }
    }
    let isListUnchanged = spec["clusterIPs"] == before.json["clusterIPs"]
    if address != oldAddress, isListUnchanged, !before.addresses.isEmpty {
      spec["clusterIPs"] =
        address.isEmpty ? nil : .strings([address] + before.addresses.dropFirst())
    }
    guard before.needsAddress, !current.needsAddress else { return }
    if address == oldAddress, isListUnchanged {
      spec["clusterIP"] = nil
      spec["clusterIPs"] = nil
    }
    for field in ["ipFamilies", "ipFamilyPolicy", "internalTrafficPolicy"]
    where spec[field] == before.json[field] {
      spec[field] = nil
    }
  }

  /// A port keeps its node port as long as its name is unchanged.
  private static func preserveNodePorts(of spec: inout JSONObject, _ before: ServiceSpecFields) {
    let current = ServiceSpecFields(spec)
    if before.needsHealthPort, current.needsHealthPort,
      spec["healthCheckNodePort"]?.int64 ?? 0 == 0
    {
      spec["healthCheckNodePort"] = before.json["healthCheckNodePort"]
    }
    let types = ["LoadBalancer", "NodePort"]
    guard types.contains(before.type), types.contains(current.type),
      case .array(var ports)? = spec["ports"]
    else { return }
    let byName = Dictionary(grouping: before.ports) { $0["name"]?.string ?? "" }
    let used = Set(ports.compactMap { $0["nodePort"]?.int64 })
    var isChanged = false
    for (position, port) in ports.enumerated() where port["nodePort"]?.int64 ?? 0 == 0 {
      let previous = byName[port["name"]?.string ?? ""]?.last
      guard let nodePort = previous?["nodePort"]?.int64, nodePort != 0, !used.contains(nodePort),
        var object = port.object
      else { continue }
      object["nodePort"] = .number(nodePort)
      ports[position] = .object(object)
      isChanged = true
    }
    if isChanged { spec["ports"] = .array(ports) }
  }

  private static func dropUnused(of spec: inout JSONObject, _ before: ServiceSpecFields) {
    let current = ServiceSpecFields(spec)
    func drop(_ field: String, _ spec: inout JSONObject) {
      if spec[field] == before.json[field] { spec[field] = nil }
    }
    if before.needsHealthPort, !current.needsHealthPort { drop("healthCheckNodePort", &spec) }
    if before.type == "LoadBalancer", current.type != "LoadBalancer" {
      drop("allocateLoadBalancerNodePorts", &spec)
      drop("loadBalancerClass", &spec)
    }
    if before.isExternallyAccessible, !current.isExternallyAccessible {
      drop("externalTrafficPolicy", &spec)
    }
    let hadPorts = before.type == "NodePort" || before.type == "LoadBalancer"
    guard hadPorts, current.type == "ClusterIP" || current.type == "ExternalName",
      case .array(let ports)? = spec["ports"]
    else { return }
    // Adding or removing ports does not prevent dropping the node ports, but a newly specified node
    // port does.
    let known = Set(before.ports.compactMap { $0["nodePort"]?.int64 }).union([0])
    guard ports.allSatisfy({ known.contains($0["nodePort"]?.int64 ?? 0) }) else { return }
    spec["ports"] = .array(
      ports.map { port in port.object.map { .object($0.without("nodePort")) } ?? port })
  }
}
