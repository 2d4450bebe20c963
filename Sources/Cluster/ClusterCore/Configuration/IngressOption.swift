import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Reconcilers
import Registry

/// The `--ingress` and `--ingress-class` flags of `up` and `init`. They only write an IngressClass,
/// so the setting applies to all hosts and can also be changed with kubectl.
public struct IngressOption: Sendable {
  /// The label selector of the nodes that serve Ingresses. Empty selects all nodes, and nil selects
  /// none.
  private let selector: String?
  private let key: ObjectKey

  public init(className: String, selector: String?) {
    key = ObjectKey(IngressClasses.kind, name: className)
    self.selector = selector
  }

  /// Writes or deletes the IngressClass.
  public func apply(in plan: ClusterPlan) -> HostStep {
    let write = HostStep.store(.readObjects([], below: [IngressClasses.kind.collection.prefix]))
      .then {
        guard let intent = try ingressClassIntent(in: $0.store.objects) else { return [] }
        return HostStep.store(.writeObjects(WriteStep([intent]))).check {
          guard !$0.store.hasCommitted else { return }
          throw CommandError(
            "cannot apply --ingress: another client changed an IngressClass at the same time",
            advice: "run the command again")
        }
      }
    guard let selector else { return [.withStore(of: plan, write), .report("ingress", "off")] }
    let annotations: JSONValue = [IngressClasses.nodeSelector: .string(selector)]
    let sample = JSONObject([.init(name: "metadata", value: ["annotations": annotations])])
    let nodes = selector.isEmpty ? "every node" : "the nodes with \(selector)"
    return [
      .withStore(of: plan, write), IngressClasses.warning(for: sample).map { .warn($0) } ?? [],
      .report("ingress", "IngressClass \(key.name), on \(nodes); requires the haproxy package"),
    ]
  }

  private func ingressClassIntent(in view: ClusterView) throws -> WriteIntent? {
    let existing = view[key]
    guard existing.map(IngressClasses.isKeelsonClass) != false else {
      throw CommandError(
        "cannot apply --ingress: the IngressClass \"\(key.name)\" already exists "
          + "and belongs to another ingress controller",
        advice: "create an IngressClass with a different name; see 'keelson help ingress'")
    }
    guard let selector else { return existing.map { .delete($0, DeleteOptions()) } }
    var json = existing?.json ?? JSONObject()
    json.editMember("spec") { $0["controller"] = .string(IngressClasses.controller) }
    json.editMember("metadata") { metadata in
      metadata["name"] = .string(key.name)
      metadata.editMember("annotations") {
        $0[IngressClasses.nodeSelector] = .string(selector)
        if key.name == IngressClasses.nginx {
          $0[NginxClassSettings.annotation] = .string(NginxClassSettings.value)
        }
        // Make this class the default only if no other class exists, because another controller may
        // be serving the Ingresses that name no class.
        if view.objects(IngressClasses.kind).isEmpty {
          $0[IngressClasses.defaultClassAnnotation] = "true"
        }
      }
    }
    return existing.map { .update(from: $0, to: json) } ?? .create(IngressClasses.kind, json)
  }
}
