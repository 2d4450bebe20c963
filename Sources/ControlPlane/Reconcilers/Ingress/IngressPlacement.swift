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
      reportMissingClass(of: ingress, in: view)
      return
    }
    guard IngressClasses.isKeelsonClass(ingressClass), let key = ingress.objectKey else { return }
    let parsed = IngressTranslation(ingress, in: view)
    record = parsed.record
    if let rejectionReason = parsed.rejectionReason {
      addFault(IngressFault(.notServed, rejectionReason))
    }
    let nodes = ServingNodes(
      parsed.record, named: NodeRecords.name(of: key), of: ingressClass,
      logsAccess: parsed.nginx.logsAccess, in: view)
    records = nodes.records
    for fault in nodes.faults + parsed.faults { addFault(fault) }
    if parsed.rejectionReason == nil { addresses = nodes.addresses }
  }

  /// Another controller may serve an Ingress without any class, so this speaks only where none is
  /// in sight.
  private mutating func reportMissingClass(of ingress: StoredObject, in view: ClusterView) {
    let classes = view.objects(IngressClasses.kind)
    let isServedElsewhere = !NetworkingV1.Ingress(ingress).status.loadBalancer.ingress.isEmpty
    guard !isServedElsewhere, classes.allSatisfy(IngressClasses.isKeelsonClass) else { return }
    let cause =
      IngressClasses.name(in: ingress.json).map { "the IngressClass \($0) does not exist" }
      ?? "no IngressClass is the default"
    guard IngressAnnotations(of: ingress.json).rejectionReason == nil else {
      return addFault(
        IngressFault(
          .notServed,
          "\(cause); Keelson cannot enforce the access restrictions of this Ingress, "
            + "so install a controller that can"
        ))
    }
    let fix =
      classes.first.map { "set ingressClassName to \($0.meta.name)" }
      ?? "'keelson up --ingress all' creates the IngressClass \(IngressClasses.builtIn)"
    addFault(IngressFault(.notServed, "\(cause); \(fix)"))
  }

  private mutating func addFault(_ fault: IngressFault) {
    if faults.count < Self.faultsMax, !faults.contains(fault) { faults.append(fault) }
  }
}
