import AddOnBundles
import Base
import CommandKit
import Cryptography
import EventLoop
import HTTP
import JSON
import KubeClient
import KubeClientCore
import Linux
import Transport

extension AddOnSession {
  /// Says what is wrong with an enabled add-on now, or returns nil if it is healthy.
  func trouble(of record: AddOnRecord) async throws -> String? {
    for address in record.objects {
      if let trouble = try await trouble(of: address) { return trouble }
    }
    return try await troubleOfProcess(record)
  }

  /// Waits until the add-on is healthy, and throws the reason if it is not at the deadline.
  func awaitHealth(of record: AddOnRecord) async throws {
    for address in record.objects { try await awaitHealth(of: address) }
    var last: String?
    try await loop.awaiting(within: objects.timeLeft, every: .milliseconds(100)) {
      ClusterReadiness(plan: plan, folder: folder, loop: loop)
        .failure("\(addOn.name) is not healthy: \(last ?? "")", of: host.processName)
    } _: {
      last = try await troubleOfProcess(record)
      return last == nil ? true : nil
    }
  }

  func awaitHealth(of address: ObjectAddress) async throws {
    if try await objects.wait(for: address, until: { address.trouble(of: $0) == nil }) { return }
    guard let trouble = try await trouble(of: address) else { return }
    throw CommandError(
      "\(addOn.name) is not healthy: \(trouble)", advice: "run '\(address.whyCommand)' for details")
  }

  /// Waits until a Service accepts connections. The proxy adds a pod only after it is ready.
  func awaitService(_ service: ObjectAddress, port: Int) async throws {
    let clusterIP = try await objects.api.get(service.path)?["spec"]?["clusterIP"]?.string
    guard let ip = clusterIP.flatMap({ IPAddress($0) }) else {
      throw CommandError(
        "the add-on \(addOn.name) is not healthy: its Service is missing",
        advice: "run 'keelson addon enable \(addOn.name)' again")
    }
    let address = IPEndpoint(ip, port: UInt16(clamping: port))
    let url = try URL("http://\(address)/")
    let client = HTTPClient(loop: loop, settings: ChannelSettings())
    try await loop.awaiting(within: objects.timeLeft, every: .milliseconds(100)) {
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

  /// A workload's trouble comes with that of its pods.
  private func trouble(of address: ObjectAddress) async throws -> String? {
    let object = try await objects.api.get(address.path)
    guard let trouble = address.trouble(of: object) else { return nil }
    guard let namespace = address.namespace,
      let labels = object?["spec"]?["selector"]?["matchLabels"]?.object
    else { return trouble }
    let selector = labels.members.map { "\($0.name)%3D\($0.value.string ?? "")" }
    let pods = try await objects.api.list(
      "/api/v1/namespaces/\(namespace)/pods?labelSelector=\(selector.joined(separator: ","))")
    return ([trouble] + pods.compactMap(\.podObstacle).prefix(1)).joined(separator: ": ")
  }

  private func troubleOfProcess(_ record: AddOnRecord) async throws -> String? {
    if record.host == hostName, let trouble = try await troubleOnHost() { return trouble }
    guard let path = record.healthPath else { return nil }
    do {
      let answer = try await objects.api.send("GET", path, timeout: .seconds(3))
      return answer.status == .ok ? nil : "\(path) returned HTTP \(answer.status.rawValue)"
    } catch {
      return "the health check at \(path) failed: \(error)"
    }
  }

  private func troubleOnHost() async throws -> String? {
    let enabled = AddOnHost.enabled(plan, in: folder).first { $0.host.addOn.name == addOn.name }
    guard let bundle = enabled?.bundle else {
      return "\(host.path) is missing or damaged; disable the add-on, and enable it again"
    }
    let process = try ClusterProcesses(folder: folder).process(host.processName)
    if bundle.process != nil, process == nil { return "\(host.processName) is not running" }
    guard let url = bundle.process?.healthURL else { return nil }
    return await trouble(at: url)
  }

  private func trouble(at url: String) async -> String? {
    do {
      let tls = try TLSContext(.client(trustedFile: host.path + "/ca.crt", protocols: ["http/1.1"]))
      let client = HTTPClient(loop: loop, settings: ChannelSettings(tls: tls))
      let answer = try await client.send("GET", URL(url), timeout: .seconds(3))
      return answer.status == .ok ? nil : "\(url) returned HTTP \(answer.status.rawValue)"
    } catch {
      return "the health check at \(url) failed: \(error)"
    }
  }
}
