/// The checks for the mount settings that take effect only through pod annotations.
extension ProjectTranslation {
  /// A warning for each service whose stored workload lacks the annotation for a setting.
  public var volumeOptionWarnings: [ComposeFinding] {
    project.services.filter(\.omitsOptionalAnnotations).compactMap { service in
      service.volumeOption.map {
        service.field.warning("\($0) has no effect until you recreate the service")
      }
    }
  }
}

extension Service {
  /// A description of the first such setting, or nil if the service has none.
  fileprivate var volumeOption: String? {
    for mount in mounts {
      if case .sharedMemory(let name, _) = mount.source { return "sharing the tmpfs \(name)" }
    }
    return files.first(where: \.requestsOwner).map { "the owner of \($0.target)" }
  }
}
