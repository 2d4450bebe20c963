import JSON
import NetworkModel
import ObjectRules
import Objects
import ReconcilerKit

/// Says which nodes are to serve an Ingress, which of them do, and what is wrong.
struct IngressPlacement {
  /// This is nil for an Ingress that is not Keelson's to serve.
  private(set) var record: IngressRecord?
  /// The ports of each node that is to have the record.
  private(set) var ports: [String: IngressRecord.Ports] = [:]
  /// The addresses of the nodes that serve it now.
  private(set) var addresses: [String] = []
  private(set) var faults: [IngressFault] = []

  private static let portsAnnotation = "keelson.dev/ingress-ports"
  private static let faultsMax = 10

  init(_ ingress: StoredObject, in view: ClusterView) {
    guard let ingressClass = IngressClasses.find(for: ingress.json, in: view) else {
      noteMissingClass(of: ingress, in: view)
      return
    }
    guard IngressClasses.isOwn(ingressClass) else { return }
    let reading = IngressReading(ingress, in: view)
    record = reading.record
    if let refusal = reading.refusal { note(IngressFault(.notServed, refusal)) }
    let name = Self.recordName(namespace: ingress.meta.namespace, name: ingress.meta.name)
    for node in nodes(of: ingressClass, for: name, in: view) { place(name, on: node, in: view) }
    for fault in reading.faults { note(fault) }
    if reading.refusal != nil { addresses = [] }
  }

  /// A namespace has no dot in its name, so the first dot tells the two apart.
  static func recordName(namespace: String, name: String) -> String { "\(namespace).\(name)" }

  static func addresses(of node: StoredObject) -> [String] {
    let all = CoreV1.Node(node).status.addresses
    let type = all.contains { $0.type == "ExternalIP" } ? "ExternalIP" : "InternalIP"
    return all.filter { $0.type == type }.map(\.address)
  }

  /// Another controller may serve an Ingress without any class, so this speaks only where none is
  /// in sight.
  private mutating func noteMissingClass(of ingress: StoredObject, in view: ClusterView) {
    let classes = view.objects(IngressClasses.kind)
    let isTaken = !NetworkingV1.Ingress(ingress).status.loadBalancer.ingress.isEmpty
    guard !isTaken, classes.allSatisfy(IngressClasses.isOwn) else { return }
    let lack =
      IngressClasses.name(in: ingress.json).map { "the IngressClass \($0) does not exist" }
      ?? "no IngressClass is the default"
    guard IngressAnnotations(of: ingress.json).refusal == nil else {
      return note(
        IngressFault(
          .notServed,
          "\(lack); Keelson cannot enforce the access restrictions of this Ingress, "
            + "so install a controller that can"
        ))
    }
    let remedy =
      classes.first.map { "set ingressClassName to \($0.meta.name)" }
      ?? "'keelson up --ingress all' creates the IngressClass \(IngressClasses.builtIn)"
    note(IngressFault(.notServed, "\(lack); \(remedy)"))
  }

  private mutating func nodes(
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
      // A typo must not stop the Ingress or send its private keys to additional nodes.
      let place = "\(IngressClasses.nodeSelector) of \(ingressClass.title)"
      var detail = ""
      if case .text(let reason) = error { detail = ": \(reason)" }
      note(IngressFault(.ignoredAnnotation, "\(place) is not a valid label selector\(detail)"))
      return view.objects(.node).filter(hasRecord)
    }
    // A node keeps its record while its proxy starts again.
    let nodes = view.objects(.node).filter {
      selector.matches($0.meta.labels) && (view[.actualProxy($0.meta.name)] != nil || hasRecord($0))
    }
    if nodes.isEmpty {
      let which = text.isEmpty ? "" : " with the labels \(text)"
      note(IngressFault(.notServed, "no node\(which) runs 'keelson proxy'"))
    }
    return nodes
  }

  private mutating func place(_ name: String, on node: StoredObject, in view: ClusterView) {
    let given = view[.desiredIngress(node: node.meta.name, name: name)]
    let text = node.meta.annotations[Self.portsAnnotation] ?? "\(IngressRecord.Ports())"
    if let wished = IngressRecord.Ports(text) {
      ports[node.meta.name] = wished
    } else {
      let place = "\(Self.portsAnnotation) of \(node.title)"
      note(
        IngressFault(
          .ignoredAnnotation, "\(place) must be an HTTP port and an HTTPS port, such as 8080,8443"))
      ports[node.meta.name] = given.map { IngressRecord(.object($0.json)).ports }
    }
    guard let given, node.node?.isReady == true,
      let report = view[.actualIngress(node.meta.name)].map({ IngressReport($0.json) }),
      report.revision >= given.createRevision
    else { return }
    if let failure = report.failure {
      let remedy =
        failure.contains("already in use")
        ? "; free that port, or annotate the node with \(Self.portsAnnotation)=8080,8443" : ""
      return note(IngressFault(.notServed, "on \(node.title), \(clause(of: failure))\(remedy)"))
    }
    addresses += Self.addresses(of: node)
    for fault in report.faults[name] ?? [] { note(fault) }
  }

  private mutating func note(_ fault: IngressFault) {
    if faults.count < Self.faultsMax, !faults.contains(fault) { faults.append(fault) }
  }
}
