import Base
import EtcdAPI
import JSON
import Protobuf

/// The response of one endpoint, for commands that query several.
struct EndpointResponse<Response: Hashable & Sendable>: Hashable, Sendable {
  /// The endpoint as the user wrote it.
  let endpoint: String
  let response: Response
}

/// Whether an endpoint could read a key with a quorum.
struct EndpointHealth: Hashable, Sendable {
  let endpoint: String
  let latency: Duration
  /// The error message, or nil if the endpoint is healthy.
  let error: String?
}

extension ResponsePrinter {
  func render(_ response: AlarmResponse, into out: inout ByteBuffer) throws(CommandFailure) {
    switch style.format {
    case .simple:
      // Match Go's text form of the message, which ends with a space.
      for alarm in response.alarms {
        out.writeLine("memberID:\(alarm.memberID) alarm:\(alarm.alarm.name) ")
      }
    case .json: out.writeLine(goJSON: response.goJSON)
    case .fields:
      renderHeader(response.header, into: &out)
      for alarm in response.alarms {
        renderField("MemberID", alarm.memberID, into: &out)
        renderField("AlarmType", alarm.alarm.name, into: &out)
        out.writeLine("")
      }
    case .protobuf: out.write(response.encoded)
    case .table: throw style.format.unsupported
    }
  }

  func render(_ response: MemberListResponse, into out: inout ByteBuffer) throws(CommandFailure) {
    switch style.format {
    case .simple:
      for member in response.members { out.writeLine(tableCells(member).joined(separator: ", ")) }
    case .json: out.writeLine(goJSON: style.isHex ? response.hexJSON : response.goJSON)
    case .fields: renderFields(response, into: &out)
    case .table:
      let headings = ["ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner"]
      out.write(TextTable.renderWithBorders(headings, response.members.map(tableCells)))
    case .protobuf: out.write(response.encoded)
    }
  }

  private func tableCells(_ member: Member) -> [String] {
    [
      GoStringFormatting.hex(member.id), member.name.isEmpty ? "unstarted" : "started", member.name,
      member.peerURLs.joined(separator: ","), member.clientURLs.joined(separator: ","),
      "\(member.isLearner)",
    ]
  }

  private func renderFields(_ response: MemberListResponse, into out: inout ByteBuffer) {
    renderHeader(response.header, into: &out)
    for member in response.members {
      renderField("ID", member.id, into: &out)
      renderField("Name", GoStringFormatting.quoted(member.name), into: &out)
      for url in member.peerURLs {
        renderField("PeerURL", GoStringFormatting.quoted(url), into: &out)
      }
      for url in member.clientURLs {
        renderField("ClientURL", GoStringFormatting.quoted(url), into: &out)
      }
      renderField("IsLearner", member.isLearner, into: &out)
      out.writeLine("")
    }
  }

  // MARK: - Endpoints

  func render(
    _ results: [EndpointResponse<StatusResponse>], into out: inout ByteBuffer
  ) throws(CommandFailure) {
    switch style.format {
    case .simple:
      for result in results { out.writeLine(tableCells(result).joined(separator: ", ")) }
    case .json:
      out.writeLine(
        goJSON: .array(
          results.map { ["Endpoint": .string($0.endpoint), "Status": $0.response.goJSON] }))
    case .fields: for result in results { renderFields(result, into: &out) }
    case .table:
      let headings = [
        "endpoint", "ID", "version", "db size", "is leader", "is learner", "raft term",
        "raft index", "raft applied index", "errors",
      ]
      out.write(TextTable.renderWithBorders(headings, results.map(tableCells)))
    case .protobuf: throw style.format.unsupported
    }
  }

  private func tableCells(_ result: EndpointResponse<StatusResponse>) -> [String] {
    let status = result.response
    let member = status.header?.memberID ?? 0
    return [
      result.endpoint, GoStringFormatting.hex(member), status.version,
      GoStringFormatting.humanReadableSize(status.dbSize),
      "\(status.leader == member)", "\(status.isLearner)", "\(status.raftTerm)",
      "\(status.raftIndex)", "\(status.raftAppliedIndex)", status.errors.joined(separator: ", "),
    ]
  }

  private func renderFields(_ result: EndpointResponse<StatusResponse>, into out: inout ByteBuffer)
  {
    let status = result.response
    renderHeader(status.header, into: &out)
    renderField("Version", GoStringFormatting.quoted(status.version), into: &out)
    renderField("DBSize", status.dbSize, into: &out)
    renderField("Leader", status.leader, into: &out)
    renderField("IsLearner", status.isLearner, into: &out)
    renderField("RaftIndex", status.raftIndex, into: &out)
    renderField("RaftTerm", status.raftTerm, into: &out)
    renderField("RaftAppliedIndex", status.raftAppliedIndex, into: &out)
    renderField("Errors", "[\(status.errors.joined(separator: " "))]", into: &out)
    renderField("Endpoint", GoStringFormatting.quoted(result.endpoint), into: &out)
    out.writeLine("")
  }

  func render(
    _ results: [EndpointResponse<HashKVResponse>], into out: inout ByteBuffer
  ) throws(CommandFailure) {
    switch style.format {
    case .simple:
      for result in results { out.writeLine("\(result.endpoint), \(result.response.hash)") }
    case .json:
      out.writeLine(
        goJSON: .array(
          results.map { ["Endpoint": .string($0.endpoint), "HashKV": $0.response.goJSON] }))
    case .fields:
      for result in results {
        renderHeader(result.response.header, into: &out)
        renderField("Endpoint", GoStringFormatting.quoted(result.endpoint), into: &out)
        renderField("Hash", result.response.hash, into: &out)
        out.writeLine("")
      }
    case .table:
      let rows = results.map { [$0.endpoint, "\($0.response.hash)"] }
      out.write(TextTable.renderWithBorders(["endpoint", "hash"], rows))
    case .protobuf: throw style.format.unsupported
    }
  }

  /// In the simple format, unhealthy endpoints are printed to standard error, as in etcdctl 3.6.
  func render(
    _ health: [EndpointHealth], into out: inout ByteBuffer, errors: inout ByteBuffer
  ) throws(CommandFailure) {
    switch style.format {
    case .simple: for entry in health { renderSimple(entry, into: &out, errors: &errors) }
    case .json: out.writeLine(goJSON: .array(health.map(\.goJSON)))
    case .fields:
      for entry in health {
        renderField("Endpoint", GoStringFormatting.quoted(entry.endpoint), into: &out)
        renderField("Health", entry.error == nil, into: &out)
        renderField("Took", entry.latency.goText, into: &out)
        renderField("Error", entry.error ?? "", into: &out)
        out.writeLine("")
      }
    case .table:
      let rows = health.map {
        [$0.endpoint, "\($0.error == nil)", $0.latency.goText, $0.error ?? ""]
      }
      out.write(TextTable.renderWithBorders(["endpoint", "health", "took", "error"], rows))
    case .protobuf: throw style.format.unsupported
    }
  }

  private func renderSimple(
    _ health: EndpointHealth, into out: inout ByteBuffer, errors: inout ByteBuffer
  ) {
    if let error = health.error {
      errors.writeLine("\(health.endpoint) is unhealthy: failed to commit proposal: \(error)")
    } else {
      let latency = health.latency.goText
      out.writeLine(
        "\(health.endpoint) is healthy: successfully committed proposal: took = \(latency)")
    }
  }
}

extension EndpointHealth {
  fileprivate var goJSON: JSONValue {
    var object = GoJSONObjectBuilder()
    object.add("endpoint", .string(endpoint))
    object.add("health", .bool(error == nil))
    object.add("took", .string(latency.goText))
    object.add("error", nonempty: error ?? "")
    return object.value
  }
}
