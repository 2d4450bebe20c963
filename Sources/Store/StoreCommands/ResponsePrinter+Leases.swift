import Base
import EtcdAPI
import JSON

extension ResponsePrinter {
  func render(_ response: LeaseGrantResponse, into out: inout ByteBuffer) throws(CommandFailure) {
    switch style.format {
    case .simple:
      out.writeLine(
        "lease \(GoStringFormatting.paddedHex(response.id)) granted with TTL(\(response.ttl)s)")
    case .json: out.writeLine(goJSON: response.goJSON)
    case .fields:
      renderHeader(response.header, into: &out)
      renderField("ID", response.id, into: &out)
      renderField("TTL", response.ttl, into: &out)
    case .table, .protobuf: throw style.format.unsupported
    }
  }

  func render(
    _ response: LeaseRevokeResponse, id: Int64, into out: inout ByteBuffer
  ) throws(CommandFailure) {
    switch style.format {
    case .simple: out.writeLine("lease \(GoStringFormatting.paddedHex(id)) revoked")
    case .json: out.writeLine(goJSON: response.goJSON)
    case .fields: renderHeader(response.header, into: &out)
    case .table, .protobuf: throw style.format.unsupported
    }
  }

  /// `withKeys` is true if the lease's keys were requested.
  func render(
    _ response: LeaseTimeToLiveResponse, withKeys: Bool, into out: inout ByteBuffer
  ) throws(CommandFailure) {
    switch style.format {
    case .simple: renderSimple(response, withKeys: withKeys, into: &out)
    case .json: out.writeLine(goJSON: response.goJSON)
    case .fields:
      renderHeader(response.header, into: &out)
      renderField("ID", response.id, into: &out)
      renderField("TTL", response.ttl, into: &out)
      renderField("GrantedTTL", response.grantedTTL, into: &out)
      for key in response.keys { renderField("Key", GoStringFormatting.quoted(key), into: &out) }
    case .table, .protobuf: throw style.format.unsupported
    }
  }

  private func renderSimple(
    _ response: LeaseTimeToLiveResponse, withKeys: Bool, into out: inout ByteBuffer
  ) {
    let name = "lease \(GoStringFormatting.paddedHex(response.id))"
    if response.grantedTTL == 0, response.ttl == -1 {
      return out.writeLine("\(name) already expired")
    }
    out.write("\(name) granted with TTL(\(response.grantedTTL)s), remaining(\(response.ttl)s)")
    if withKeys {
      out.write(", attached keys([")
      for (index, key) in response.keys.enumerated() {
        if index > 0 { out.write(" ") }
        out.write(key)
      }
      out.write("])")
    }
    out.writeLine("")
  }

  func render(_ response: LeaseLeasesResponse, into out: inout ByteBuffer) throws(CommandFailure) {
    switch style.format {
    case .simple:
      out.writeLine("found \(response.leases.count) leases")
      for lease in response.leases { out.writeLine(GoStringFormatting.paddedHex(lease.id)) }
    case .json: out.writeLine(goJSON: response.goJSON)
    case .fields:
      renderHeader(response.header, into: &out)
      for lease in response.leases { renderField("ID", lease.id, into: &out) }
    case .table, .protobuf: throw style.format.unsupported
    }
  }

  func render(
    _ response: LeaseKeepAliveResponse, into out: inout ByteBuffer
  ) throws(CommandFailure) {
    switch style.format {
    case .simple:
      out.writeLine(
        "lease \(GoStringFormatting.paddedHex(response.id)) keepalived with TTL(\(response.ttl))")
    case .json: out.writeLine(goJSON: response.goJSON)
    case .fields:
      renderHeader(response.header, into: &out)
      renderField("ID", response.id, into: &out)
      renderField("TTL", response.ttl, into: &out)
    case .table, .protobuf: throw style.format.unsupported
    }
  }
}
