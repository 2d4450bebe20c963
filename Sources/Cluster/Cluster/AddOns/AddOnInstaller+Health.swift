import AddOnBundles
import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import HTTP
import JSON
import KubeClient
import KubeClientCore
import Linux
import Transport

extension AddOnInstaller {
  /// Returns the current problem of an enabled add-on, or nil if it is healthy.
  func healthProblem(of record: AddOnRecord) async throws -> String? {
    for address in record.objects {
      if let healthProblem = try await healthProblem(of: address) { return healthProblem }
    }
    return try await processProblem(record)
  }

  /// Waits until the add-on is healthy. At the deadline, throws its current problem.
  func awaitHealth(of record: AddOnRecord) async throws {
    for address in record.objects { try await awaitHealth(of: address) }
    var lastProblem: String?
    try await loop.pollUntil(within: objects.timeLeft, every: .milliseconds(100)) {
      HostReadiness(plan).error(
        "\(addOn.name) is not healthy: \(lastProblem ?? "")", of: host.processName,
        log: try? Files.read(directory.logFile(of: host.processName)), in: directory)
    } _: {
      lastProblem = try await processProblem(record)
      return lastProblem == nil ? true : nil
    }
  }

  func awaitHealth(of address: APIObjectReference) async throws {
    if try await objects.wait(for: address, until: { address.unhealthyReason(of: $0) == nil }) {
      return
    }
    guard let healthProblem = try await healthProblem(of: address) else { return }
    throw CommandError(
      "\(addOn.name) is not healthy: \(healthProblem)",
      advice: "run '\(address.whyCommand)' for details")
  }

  /// Waits until a Service accepts connections. The proxy adds a pod only after it is ready.
  func awaitService(_ service: APIObjectReference, port: Int) async throws {
    let clusterIP = try await objects.api.get(service.path)?["spec"]?["clusterIP"]?.string
    guard let ip = clusterIP.flatMap({ IPAddress($0) }) else {
      throw CommandError(
        "the add-on \(addOn.name) is not healthy: its Service is missing",
        advice: "run 'keelson addon enable \(addOn.name)' again")
    }
    let address = IPEndpoint(ip, port: UInt16(clamping: port))
    let url = try URL("http://\(address)/")
    let client = HTTPClient(loop: loop, settings: ChannelSettings())
    try await loop.pollUntil(within: objects.timeLeft, every: .milliseconds(100)) {
      CommandError(
        "the add-on \(addOn.name) is not healthy: cannot connect to its Service at \(address)",
        advice: "run 'keelson status' for details")
    } _: { () -> Bool? in
      do throws(HTTPClientError) {
        _ = try await client.send("GET", url, timeout: .seconds(1))
        return true
      } catch {
        switch error {
        case .unreachable, .timedOut: return nil
        // A TLS server may close the connection after a plain request.
        default: return true
        }
      }
    }
  }

  /// Returns why an object is unhealthy, and for a workload also why one of its pods is waiting.
  private func healthProblem(of address: APIObjectReference) async throws -> String? {
    let object = try await objects.api.get(address.path)
    guard let healthProblem = address.unhealthyReason(of: object) else { return nil }
    guard let namespace = address.namespace,
      let labels = object?["spec"]?["selector"]?["matchLabels"]?.object
    else { return healthProblem }
    let selector = labels.members.map { "\($0.name)%3D\($0.value.string ?? "")" }
    let pods = try await objects.api.list(
      "/api/v1/namespaces/\(namespace)/pods?labelSelector=\(selector.joined(separator: ","))")
    return ([healthProblem] + pods.compactMap(\.podWaitingReason).prefix(1)).joined(separator: ": ")
  }

  private func processProblem(_ record: AddOnRecord) async throws -> String? {
    if record.host == hostName, let healthProblem = try await hostProblem() { return healthProblem }
    guard let path = record.healthPath else { return nil }
    do {
      let response = try await objects.api.send("GET", path, timeout: .seconds(3))
      return response.status == .ok ? nil : "\(path) returned HTTP \(response.status.rawValue)"
    } catch {
      return "the health check at \(path) failed: \(error)"
    }
  }

  private func hostProblem() async throws -> String? {
    let enabled = try HostEnvironment(of: plan, in: directory).enabledAddOns(of: plan).first {
      $0.files.addOn.name == addOn.name
    }
    guard let bundle = enabled?.bundle else {
      return "\(host.path) is missing or damaged; disable the add-on, and enable it again"
    }
    let process = try ClusterProcesses(directory: directory).process(host.processName)
    if bundle.process != nil, process == nil { return "\(host.processName) is not running" }
    guard let url = bundle.process?.healthURL else { return nil }
    return await healthProblem(at: url)
  }

  private func healthProblem(at url: String) async -> String? {
    do {
      let tls = try TLSContext(.client(trustedFile: host.path + "/ca.crt", protocols: ["http/1.1"]))
      let client = HTTPClient(loop: loop, settings: ChannelSettings(tls: tls))
      let response = try await client.send("GET", URL(url), timeout: .seconds(3))
      return response.status == .ok ? nil : "\(url) returned HTTP \(response.status.rawValue)"
    } catch {
      return "the health check at \(url) failed: \(error)"
    }
  }
}
