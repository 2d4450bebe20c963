import AddOnBundles
import Base
import JSON
import KubeClientCore

/// The health checks. Each throws a `CommandError` with the problem that it finds.
extension AddOnInstaller {
  /// Adds the add-on and its health to `workloads.listing`.
  public var addToListing: HostStep {
    withRecord { record in
      @Sendable func add(failure: String?) -> HostStep {
        .update { $0.workloads.listing.add(addOn, record: record, failure: failure) }
      }
      guard let record, record.state == .enabled else { return add(failure: nil) }
      let check: HostStep = [.forEach(record.objects, checkObject), checkProcess(of: record)]
      return HostStep.attempt([check, add(failure: nil)]) { add(failure: try problem(in: $0)) }
    }
  }

  /// Waits until the add-on is healthy. At the deadline, fails with its current problem.
  func awaitHealth(of record: AddOnRecord) -> HostStep {
    let process = wait(for: checkProcess(of: record)).recovering {
      HostReadiness(plan).failWithLog(
        "\(addOn.name) is not healthy: \(try problem(in: $0))", of: files.processName)
    }
    return [.forEach(record.objects) { awaitHealth(of: $0) }, process]
  }

  func awaitHealth(of address: APIObjectReference) -> HostStep {
    wait(for: checkObject(address)).recovering {
      throw CommandError(
        "\(addOn.name) is not healthy: \(try problem(in: $0))",
        advice: "run '\(address.whyCommand)' for details")
    }
  }

  /// Waits until a Service accepts connections. The proxy adds a pod only after it is ready.
  func awaitService(_ service: APIObjectReference, port: Int) -> HostStep {
    .get(service.path) { object in
      guard let ip = object.at("spec", "clusterIP").string.flatMap({ IPAddress($0) }) else {
        throw CommandError(
          "the add-on \(addOn.name) is not healthy: its Service is missing",
          advice: "run 'keelson addon enable \(addOn.name)' again")
      }
      let address = IPEndpoint(ip, port: UInt16(clamping: port))
      let connect = HostStep.workloads(.probe("http://\(address)/", timeout: .seconds(1))).check {
        // Other failures are fine: a TLS server may close the connection after a plain request.
        guard case .unreachable = $0.readiness else { return }
        throw CommandError(
          "the add-on \(addOn.name) is not healthy: cannot connect to its Service at \(address)",
          advice: "run 'keelson status' for details")
      }
      return wait(for: connect)
    }
  }

  /// Returns the problem that a check has found. Throws the error if the check itself has failed.
  private func problem(in error: any Error) throws -> String {
    guard let error = error as? CommandError else { throw error }
    return error.message
  }

  /// For a workload, the problem includes why one of its pods is waiting.
  private func checkObject(_ address: APIObjectReference) -> HostStep {
    .get(address.path) { object in
      guard let problem = address.unhealthyReason(of: object.isNull ? .none : .some(object)) else {
        return []
      }
      guard let namespace = address.namespace,
        let labels = object.at("spec", "selector", "matchLabels").object
      else { throw CommandError(problem) }
      let selector = labels.members.map { "\($0.name)%3D\($0.value.string ?? "")" }
      return .list(
        "/api/v1/namespaces/\(namespace)/pods?labelSelector=\(selector.joined(separator: ","))"
      ) { pods in
        let reasons = [problem] + pods.compactMap(\.podWaitingReason).prefix(1)
        throw CommandError(reasons.joined(separator: ": "))
      }
    }
  }

  private func checkProcess(of record: AddOnRecord) -> HostStep {
    let name = files.processName
    let checkLocally = HostStep.process(.read([name])).then { host in
      let enabled = host.files.environment.enabledAddOns(of: plan)
      guard let bundle = enabled.first(where: { $0.files.addOn.name == addOn.name })?.bundle else {
        throw CommandError(
          "\(files.path) is missing or damaged; disable the add-on, and enable it again")
      }
      guard let process = bundle.process else { return [] }
      guard host.processes[name] != nil else { throw CommandError("\(name) is not running") }
      return probe(process.healthURL, trusting: files.path + "/ca.crt")
    }
    return [.when(record.host == hostName, checkLocally), probe(record.healthPath)]
  }

  private func probe(_ target: String?, trusting trustedFile: String? = nil) -> HostStep {
    guard let target else { return [] }
    return .workloads(.probe(target, trusting: trustedFile)).check {
      switch $0.readiness {
      case .ready: break
      case .notReady(let problem), .unreachable(let problem): throw CommandError(problem)
      }
    }
  }
}
