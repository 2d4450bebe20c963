import Base
import JSON
import Objects

extension TableDefinition {
  static let network: [String: TableDefinition] = [
    "services": service, "endpoints": endpoints, "endpointslices": endpointSlice,
    "ingresses": ingress, "ingressclasses": ingressClass, "ipaddresses": ipAddress,
    "networkpolicies": networkPolicy, "servicecidrs": serviceCIDR,
  ]

  // MARK: - Services

  private static let service = TableDefinition([
    .name, .init("Type", "Type of the Service."),
    .init("Cluster-IP", "IP address inside the cluster."),
    .init("External-IP", "External IP addresses."),
    .init("Port(s)", "Service ports, with their node ports if any."), .age, .selector,
  ]) { row in
    let address = row.spec?["clusterIPs"]?[0]?.string ?? row.spec?["clusterIP"]?.string
    return [
      row.name, .string(row.spec?["type"]?.string ?? ""), CellPlaceholder.textOrNone(address),
      .string(externalAddress(of: row)), CellPlaceholder.textOrNone(servicePorts(of: row)), row.age,
      .string(CellListFormatter.formatLabels(row.spec?["selector"])),
    ]
  }

  private static func externalAddress(of row: TableRow) -> String {
    let external = CellListFormatter.strings(row.spec?["externalIPs"])
    switch row.spec?["type"]?.string {
    case "ClusterIP", "NodePort":
      return external.isEmpty ? CellPlaceholder.none : external.joined(separator: ",")
    case "LoadBalancer":
      let all = loadBalancerAddresses(row.status) + external
      return all.isEmpty ? "<pending>" : all.joined(separator: ",")
    case "ExternalName": return row.spec?["externalName"]?.string ?? ""
    default: return CellPlaceholder.unknown
    }
  }

  /// Returns the sorted, unique addresses and host names of the load balancers.
  private static func loadBalancerAddresses(_ status: JSONValue?) -> [String] {
    let entries = status?["loadBalancer"]?["ingress"]?.array ?? []
    let texts = entries.compactMap { entry in
      let address = entry["ip"]?.string ?? ""
      return address.isEmpty ? entry["hostname"]?.string : address
    }
    return Set(texts.filter { !$0.isEmpty }).sorted()
  }

  private static func servicePorts(of row: TableRow) -> String {
    (row.spec?["ports"]?.array ?? []).map { port in
      let node = port["nodePort"]?.int64 ?? 0
      return "\(port["port"]?.int64 ?? 0)\(node > 0 ? ":\(node)" : "")/"
        + (port["protocol"]?.string ?? "")
    }.joined(separator: ",")
  }

  // MARK: - Endpoints

  private static let endpoints = TableDefinition([
    .name, .init("Endpoints", "Addresses and ports of the endpoints."), .age,
  ]) { row in
    var texts: [String] = []
    var count = 0
    for subset in row.json["subsets"]?.array ?? [] {
      let addresses = (subset["addresses"]?.array ?? []).compactMap { $0["ip"]?.string }
      let ports = subset["ports"]?.array ?? []
      count += addresses.count * max(1, ports.count)
      if ports.isEmpty { texts += addresses }
      // The product of addresses and ports can be large, and the cell shows only three.
      for port in ports where texts.count < 3 {
        let number = port["port"]?.int64 ?? 0
        texts += addresses.map { $0.utf8.contains(0x3A) ? "[\($0)]:\(number)" : "\($0):\(number)" }
      }
    }
    return [
      row.name, CellPlaceholder.textOrNone(CellListFormatter.truncatedList(texts, of: count)),
      row.age,
    ]
  }

  private static let endpointSlice = TableDefinition([
    .name, .init("AddressType", "Type of the endpoint addresses."),
    .init("Ports", "Ports of the endpoints."),
    .init("Endpoints", "Addresses of the endpoints."), .age,
  ]) { row in
    let ports = (row.json["ports"]?.array ?? []).map { port in
      port["port"]?.int64.map { "\($0)" } ?? port["name"]?.string ?? "*"
    }
    let addresses = (row.json["endpoints"]?.array ?? []).flatMap {
      CellListFormatter.strings($0["addresses"])
    }
    func orUnset(_ text: String) -> JSONValue {
      .string(text.isEmpty ? CellPlaceholder.unset : text)
    }
    return [
      row.name, .string(row.json["addressType"]?.string ?? ""),
      orUnset(CellListFormatter.truncatedList(ports)),
      orUnset(CellListFormatter.truncatedList(addresses)), row.age,
    ]
  }

  // MARK: - Ingress and policies

  private static let ingress = TableDefinition([
    .name, .init("Class", "The IngressClass."), .init("Hosts", "Host names in the rules."),
    .init("Address", "Addresses that serve the Ingress."),
    .init("Ports", "Ports that serve the Ingress."), .age,
  ]) { row in
    let hosts = (row.spec?["rules"]?.array ?? []).compactMap { $0["host"]?.string }
      .filter { !$0.isEmpty }
    let hasTLS = !(row.spec?["tls"]?.array ?? []).isEmpty
    return [
      row.name, .string(row.spec?["ingressClassName"]?.string ?? CellPlaceholder.none),
      .string(hosts.isEmpty ? "*" : CellListFormatter.truncatedList(hosts)),
      .string(loadBalancerAddresses(row.status).joined(separator: ",")),
      .string(hasTLS ? "80, 443" : "80"), row.age,
    ]
  }

  private static let ingressClass = TableDefinition([
    .name, .init("Controller", "The controller that implements the class."),
    .init("Parameters", "Reference to the controller's configuration."), .age,
  ]) { row in
    var parameters = CellPlaceholder.none
    if let reference = row.spec?["parameters"]?.object {
      let group = reference["apiGroup"]?.string.map { $0.isEmpty ? "" : ".\($0)" } ?? ""
      parameters = (reference["kind"]?.string ?? "") + group + "/"
      if let namespace = reference["namespace"]?.string { parameters += "\(namespace)/" }
      parameters += reference["name"]?.string ?? ""
    }
    return [
      row.name, .string(row.spec?["controller"]?.string ?? ""), .string(parameters), row.age,
    ]
  }

  private static let ipAddress = TableDefinition([
    .name, .init("ParentRef", "The object that the address is allocated to."),
  ]) { row in
    let parent = row.spec?["parentRef"]
    let resource = ["resource", "group"].compactMap { parent?[$0]?.string }
      .filter { !$0.isEmpty }.joined(separator: ".")
    let parts = ["namespace", "name"].compactMap { parent?[$0]?.string }.filter { !$0.isEmpty }
    return [row.name, .string(([resource] + parts).joined(separator: "/"))]
  }

  private static let networkPolicy = TableDefinition([
    .name, .init("Pod-Selector", "Pods that the policy applies to."), .age,
  ]) { [$0.name, .string(LabelSelectorFormatter.format($0.spec?["podSelector"])), $0.age] }

  private static let serviceCIDR = TableDefinition([
    .name, .init("CIDRs", "Ranges that cluster IPs are allocated from."), .age,
  ]) { row in
    [
      row.name, .string(CellListFormatter.strings(row.spec?["cidrs"]).joined(separator: ",")),
      row.age,
    ]
  }
}
