import Base
public import DockerCore
import KubeClient
import KubeClientCore
import PodHistory

/// Prints the logs of a project's containers, with the pod name before each line.
public struct ProjectLogs: Sendable {
  /// The number of lines to show from the end of each log.
  public var tailLines: Int?
  public var showsTimes = false
  /// Whether to keep following after all containers have exited, because more may start.
  public var awaitsMore = false
  /// The RFC 3339 time in UTC before which lines are omitted.
  public var sinceTime: String?
  public var prefix: @Sendable (Container) -> String = { "\($0.pod) | " }

  private let projectClient: ProjectClient
  private let pods: String
  private let output: @Sendable (String) -> Void

  /// Creates a log printer for the given services, or for all services if `services` is empty.
  public init(
    of services: [String], by projectClient: ProjectClient,
    output: @escaping @Sendable (String) -> Void
  ) {
    self.projectClient = projectClient
    self.output = output
    pods = projectClient.listPath("pods", of: services)
  }

  public func show() async throws {
    for container in try await projectClient.client.list(pods).map(Container.init)
    where container.hasRun {
      await printLog(container, follows: false)
    }
  }

  /// Prints the last log lines that the nodes have retained for stopped containers.
  public func show(stopped containers: [Container]) async throws {
    for container in containers {
      let namespace = projectClient.name
      let query = try DeletedPodQuery(namespace: namespace, name: container.pod) { _ in nil }
      let pod = try await projectClient.client.get(query.apiTarget).flatMap(DeletedPodList.init)?
        .pods.first
      guard let log = pod?.containers.first?.attempts.max(by: { $0.number < $1.number })?.log else {
        projectClient.report(
          "warning: the log of the stopped container \(container.pod) is not available")
        continue
      }
      for line in log.split(byte: "\n").suffix(tailLines ?? .max) {
        output(prefix(container) + line)
      }
    }
  }

  /// Follows the logs, including those of new pods and restarts, until all containers have exited
  /// or the task is cancelled.
  ///
  /// If a container of the `exitServices` services exits first, its log is printed to the end and
  /// its exit code is returned.
  @discardableResult
  public func follow(untilExitOf exitServices: [String] = []) async throws -> Int? {
    try await withThrowingTaskGroup(of: Container.self) { group -> Int? in
      var followedRuns: [String: Int] = [:]
      for try await lists in projectClient.client.watchSnapshots(of: [pods]) {
        let containers = lists[0].map(Container.init)
        for container in containers where container.hasRun {
          let followed = followedRuns.updateValue(container.restarts, forKey: container.pod)
          if followed != container.restarts {
            group.addTask {
              await printLog(container, follows: true)
              return container
            }
          }
        }
        for last in containers where exitServices.contains(last.service) && !last.isTerminating {
          guard case .exited(let code) = last.state else { continue }
          while let copied = try await group.next() {
            if (copied.pod, copied.restarts) == (last.pod, last.restarts) { group.cancelAll() }
          }
          return code
        }
        guard !awaitsMore, containers.allSatisfy(\.isFinished) else { continue }
        // Keep following if the project has a Deployment, which briefly has no pod while it
        // replaces one.
        if try await !projectClient.inventory().hasServer { break }
      }
      return nil
    }
  }

  private func printLog(_ container: Container, follows: Bool) async {
    var query = "follow=\(follows)&timestamps=\(showsTimes)"
    if let tailLines { query += "&tailLines=\(tailLines)" }
    if let sinceTime { query += "&sinceTime=\(sinceTime)" }
    let log = projectClient.path(of: container) + "/log"
    do {
      let lines = projectClient.client.streamLines(of: "\(log)?\(query)")
      for try await line in lines { output(prefix(container) + line) }
    } catch {
      projectClient.report(
        "warning: the log stream of pod \(container.pod) was interrupted: \(error)")
    }
  }
}
