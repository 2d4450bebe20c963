import Base
import IP
import Node
import ServiceProxy
import ServiceTable

/// The flags of `keelson proxy`, and the settings that they spell.
struct ProxyFlags {
  let values: FlagValues

  private static let schedulers = IPVSScheduler.allCases.map(\.rawValue).joined(separator: ", ")

  static var declared: FlagSet {
    let network = NetworkSettings()
    var flags = FlagSet(command: "keelson proxy", environmentPrefixes: ["KEELSON_"])
    flags.declare("node", .text, help: "the node's name, as in /nodes/<name>/")
    flags.declare("node-ip", .text, help: "the IPv4 address at which other nodes reach this one")
    flags.declareStoreFlags()
    flags.declare(
      "table", .text,
      help: "follow this file of Services, EndpointSlices and Nodes instead of the store")
    flags.declare(
      "cluster-cidr", .text, default: "\(network.clusterRange)",
      help: "the addresses of all nodes' pods")
    flags.declare(
      "service-cidr", .text, default: "\(network.serviceRange)", help: "the addresses of Services")
    flags.declare(
      "proxy-mode", .text, default: "auto",
      help: "ipvs, nftables, or auto: IPVS where the kernel has it")
    flags.declare("ipvs-scheduler", .text, default: "rr", help: "one of \(schedulers)")
    flags.declare(
      "overlay", .text, default: "none",
      help: "how the pods of other nodes are reached: none (by host routes) or vxlan")
    flags.declare(
      "pod-routes", .boolean, default: "true",
      help: "route to the pods of other nodes; false where a CNI plugin does")
    flags.declare(
      "sync-period", .duration, default: "10s",
      help: "how often the kernel is checked for changes by others")
    flags.declare(
      "cleanup", .boolean, help: "remove what proxies have left in this network namespace, and end")
    flags.declare(
      "metrics-address", .text, default: "127.0.0.1:10249",
      help: "where /healthz, /livez, /readyz and /metrics are served; port 0 takes a free one")
    flags.declare("log-level", .text, default: "info", help: "debug, info, warn or error")
    return flags
  }

  func settings() throws(BadFlag) -> ProxySettings {
    guard NodeKeys.isValidName(values.text("node")) else {
      throw BadFlag("--node: expected a name of lower-case letters, digits, '-' and '.'")
    }
    var settings = ProxySettings(node: values.text("node"), network: try network())
    settings.mode = try mode()
    settings.scheduler = try scheduler()
    settings.overlay = try overlay()
    settings.routesPods = values.boolean("pod-routes")
    settings.syncPeriod = values.duration("sync-period")
    guard (.milliseconds(100) ... .seconds(3600)).contains(settings.syncPeriod) else {
      throw BadFlag("--sync-period: 100ms to 1h")
    }
    return settings
  }

  /// Returns nil for `auto`.
  func mode() throws(BadFlag) -> ProxyMode? {
    if values.text("proxy-mode") == "auto" { return nil }
    return try choice("proxy-mode", of: "auto, ipvs, nftables") as ProxyMode
  }

  func scheduler() throws(BadFlag) -> IPVSScheduler {
    try choice("ipvs-scheduler", of: Self.schedulers)
  }

  func overlay() throws(BadFlag) -> Overlay { try choice("overlay", of: "none, vxlan") }

  private func network() throws(BadFlag) -> NodeNetwork {
    guard let address = IPv4Address(values.text("node-ip")) else {
      throw BadFlag("--node-ip: expected an IPv4 address of this host, such as 192.0.2.10")
    }
    return NodeNetwork(
      nodeAddress: address, clusterRange: try values.range("cluster-cidr", prefixLengthMax: 30),
      // The range has to hold the name server's address, which is the tenth.
      serviceRange: try values.range("service-cidr", prefixLengthMax: 28))
  }

  private func choice<Choice: RawRepresentable<String>>(
    _ name: String, of choices: String
  ) throws(BadFlag) -> Choice {
    guard let choice = Choice(rawValue: values.text(name)) else {
      throw BadFlag("--\(name): expected one of \(choices)")
    }
    return choice
  }
}
