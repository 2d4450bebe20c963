import Base
import JSON
import NetworkModel
import ObjectRules
import Objects
import ReconcilerKit
import Schemas

/// The nodes that an IngressClass or a GatewayClass selects to serve an `IngressRecord`, and the
/// status that they report.
struct IngressServingNodes {
  private(set) var records: [String: IngressRecord] = [:]
  /// The addresses of the nodes that serve the record, possibly in an earlier version.
  private(set) var addresses: [String] = []
  /// Whether those nodes have loaded the record that is stored for them.
  private(set) var isLoaded = true
  private(set) var problems: [IngressProblem] = []

  private static let portsAnnotation = "keelson.dev/ingress-ports"
  private static let proxiesAnnotation = "keelson.dev/proxy-protocol"
  private static let forwardersAnnotation = "keelson.dev/trusted-proxies"
  private static let logAnnotation = "keelson.dev/access-log"

  /// `logsAccess` overrides the setting of the class.
  init(
    _ record: IngressRecord, named name: String, of ingressClass: StoredObject,
    logsAccess: Bool? = nil, in view: ClusterView
  ) {
    var record = record
    let annotations = ingressClass.meta.annotations
    record.policy.logsAccess = logsAccess ?? (annotations[Self.logAnnotation] == "true")
    record.policy.trustedProxies = readRanges(Self.proxiesAnnotation, of: ingressClass, in: view)
    record.policy.forwarders = readRanges(Self.forwardersAnnotation, of: ingressClass, in: view)
    if !record.policy.forwarders.isEmpty { record.policy.requiresVersion2 = true }
    for node in selectNodes(of: ingressClass, for: name, in: view) {
      let stored = view[.desiredIngress(node: node.meta.name, name: name)]
      guard let ports = listenerPorts(of: node, stored: stored) else { continue }
      record.ports = ports
      records[node.meta.name] = record
      guard let stored, node.node?.isReady == true,
        let report = view[.actualIngress(node.meta.name)].map({ IngressReport($0.json) }),
        report.revision >= stored.createRevision
      else { continue }
      if report.revision < stored.modRevision { isLoaded = false }
      applyReport(report, of: node, about: name)
    }
  }

  static func addresses(of node: StoredObject) -> [String] {
    let all = CoreV1.Node(node).status.addresses
    let type = all.contains { $0.type == "ExternalIP" } ? "ExternalIP" : "InternalIP"
    return all.filter { $0.type == type }.map(\.address)
  }

  private mutating func readRanges(
    _ annotation: String, of ingressClass: StoredObject, in view: ClusterView
  ) -> [IPRange] {
    let entries = (ingressClass.meta.annotations[annotation] ?? "").split(byte: ",")
    let ranges = entries.compactMap { IPRange(rangeOrAddress: String($0.trimmed)) }
    if ranges.count < entries.count {
      let source = "\(annotation) of \(view.types.withVersionedKind(ingressClass).title)"
      addProblem(
        .ignoredAnnotation, "\(source) must list the addresses or CIDRs of your load balancers")
    }
    return ranges
  }

  private mutating func selectNodes(
    of ingressClass: StoredObject, for name: String, in view: ClusterView
  ) -> [StoredObject] {
    func hasRecord(_ node: StoredObject) -> Bool {
      view[.desiredIngress(node: node.meta.name, name: name)] != nil
    }
    let text = ingressClass.meta.annotations[IngressClasses.nodeSelector] ?? ""
    let selector: LabelSelector
    do throws(LabelSelectorError) {
      selector = try LabelSelector(parsing: text)
    } catch {
      // A typo in the selector must not stop the Ingress from being served, or send its private
      // keys to additional nodes.
      let source =
        "\(IngressClasses.nodeSelector) of \(view.types.withVersionedKind(ingressClass).title)"
      var detail = ""
      if case .text(let reason) = error { detail = ": \(reason)" }
      addProblem(.ignoredAnnotation, "\(source) is not a valid label selector\(detail)")
      return NodeIngressRecords.nodes(withRecord: name, in: view)
    }
    // Keep a node that already has the `IngressRecord`, because its proxy may only be restarting.
    let nodes = view.objects(.node, in: "", matching: selector).filter {
      view[.actualProxy($0.meta.name)] != nil || hasRecord($0)
    }
    if nodes.isEmpty {
      addProblem(
        .notServed, "no node\(text.isEmpty ? "" : " with the labels \(text)") runs 'keelson proxy'")
    }
    return nodes
  }

  private mutating func listenerPorts(of node: StoredObject, stored: StoredObject?)
    -> IngressRecord.ListenPorts?
  {
    let text = node.meta.annotations[Self.portsAnnotation] ?? "\(IngressRecord.ListenPorts())"
    if let ports = IngressRecord.ListenPorts(text) { return ports }
    let source = "\(Self.portsAnnotation) of \(node.title)"
    addProblem(
      .ignoredAnnotation, "\(source) must be an HTTP port and an HTTPS port, such as 8080,8443")
    return stored.map { IngressRecord(.object($0.json)).ports }
  }

  private mutating func applyReport(
    _ report: IngressReport, of node: StoredObject, about name: String
  ) {
    if let failure = report.failure {
      let fix =
        failure.contains("already in use")
        ? "; free that port, or annotate the node with \(Self.portsAnnotation)=8080,8443" : ""
      return addProblem(.notServed, "on \(node.title), \(formatAsClause(of: failure))\(fix)")
    }
    addresses += Self.addresses(of: node)
    problems += report.problems[name] ?? []
  }

  private mutating func addProblem(_ reason: IngressProblem.Reason, _ message: String) {
    problems.append(IngressProblem(reason, message))
  }
}
