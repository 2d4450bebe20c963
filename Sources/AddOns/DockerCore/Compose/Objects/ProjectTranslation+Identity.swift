import Base
import JSON
import KubeClientCore
import Objects

// The names, IDs and hostnames of containers. They are derived from a random name in the pod
// template and from each pod's index, so they change only when that name does.
extension ProjectTranslation {
  /// An Indexed Job's name and an index must fit into one DNS label.
  private static let indexedJobNameBytesMax = 57

  /// Gives the selected services a stable identity. That changes their pods, so the caller must not
  /// select a service whose existing containers have none and are to be kept.
  public mutating func enableStableIdentity(where selects: (Service) -> Bool) {
    for (index, service) in project.services.enumerated() where selects(service) {
      project.services[index].hasStableIdentity = true
    }
  }

  /// Whether the service is an elastic Indexed Job, which is scaled without replacing its pods.
  func isElasticJob(_ service: Service) -> Bool {
    project.isJob(service) && service.hasStableIdentity && service.original == nil
      && service.replicas > 0 && service.objectName.utf8.count <= Self.indexedJobNameBytesMax
  }

  /// Returns the merge patch that records the containers' identity in the service's workload.
  func identityPatch(of service: Service, identity: String) -> JSONValue {
    let labels = (service.field["labels"]?.members ?? []).map { ($0.name, (try? $0.text()) ?? "") }
    let metadata: JSONValue = [
      "annotations": [
        ComposeMetadata.containerName: .string(containerNamePattern(of: service)),
        ComposeMetadata.containerLabels: .string(
          JSONValue.dictionary(containerLabels.merging(labels) { $1 }).text()),
      ]
    ]
    guard service.hasStableIdentity else { return ["metadata": metadata] }
    // The controllers of indexed pods overwrite `hostname`.
    let template: JSONValue = [
      "metadata": ["annotations": [DockerCompatibility.identityAnnotation: .string(identity)]],
      "spec": ["hostnameOverride": service.settings.pod.json["hostname"] ?? .null],
    ]
    return ["metadata": metadata, "spec": ["template": template]]
  }

  private func containerNamePattern(of service: Service) -> String {
    if let name = service.containerName, service.replicas <= 1 { return name }
    return ([project.givenName, service.name] + (service.original == nil ? ["#"] : []))
      .joined(separator: nameSeparator)
  }
}
