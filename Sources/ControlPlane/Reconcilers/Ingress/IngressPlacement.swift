import JSON
import NetworkModel
import ObjectRules
import Objects
import ReconcilerKit

/// Says which nodes are to serve an Ingress, which of them do, and what is wrong.
struct IngressPlacement {
  /// This is nil for an Ingress that is not Keelson's to serve.
  private(set) var record: IngressRecord?
  /// The record that each node is to have.
  private(set) var records: [String: IngressRecord] = [:]
  /// The addresses of the nodes that serve it now.
  private(set) var addresses: [String] = []
  private(set) var faults: [IngressFault] = []

  private static let faultsMax = 10

  init(_ ingress: StoredObject, in view: ClusterView) {
    guard let ingressClass = IngressClasses.find(for: ingress.json, in: view) else {
      noteMissingClass(of: ingress, in: view)
      return
    }
    guard IngressClasses.isOwn(ingressClass), let key = ingress.objectKey else { return }
    let reading = IngressReading(ingress, in: view)
    record = reading.record
    if let refusal = reading.refusal { note(IngressFault(.notServed, refusal)) }
    let nodes = ServingNodes(
      reading.record, named: NodeRecords.name(of: key), of: ingressClass,
      logsAccess: reading.nginx.logsAccess, in: view)
    records = nodes.records
    for fault in nodes.faults + reading.faults { note(fault) }
    if reading.refusal == nil { addresses = nodes.addresses }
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

  private mutating func note(_ fault: IngressFault) {
    if faults.count < Self.faultsMax, !faults.contains(fault) { faults.append(fault) }
  }
}
