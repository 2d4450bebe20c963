import Base
import JSON
import KubeClientCore

/// An event on a framework's stream.
enum SchedulerEvent {
  case subscribed
  case offers([Offer], role: String)
  case rescind(offer: String)
  /// An update with a `uuid` must be acknowledged.
  case update(task: String, TaskStatus, node: String?, uuid: String? = nil)
  case error(String)
  case heartbeat

  func json(for framework: String, at now: WallTime) -> JSONValue {
    switch self {
    case .subscribed:
      let interval = JSONValue.integer(OfferLimits.heartbeatSeconds)
      return [
        "type": "SUBSCRIBED",
        "subscribed": [
          "framework_id": .mesosID(framework), "heartbeat_interval_seconds": interval,
        ],
      ]
    case .offers(let offers, let role):
      let list = offers.map { $0.json(for: framework, role: role) }
      return ["type": "OFFERS", "offers": ["offers": .array(list)]]
    case .rescind(let offer): return ["type": "RESCIND", "rescind": ["offer_id": .mesosID(offer)]]
    case .update(let task, let status, let node, let uuid):
      let network = status.address.map { address -> JSONValue in
        ["network_infos": [["ip_addresses": [["ip_address": .string(address)]]]]]
      }
      let fields: JSONValue = [
        "task_id": .mesosID(task), "state": .string(status.state.rawValue),
        "reason": .optionalString(status.reason?.rawValue),
        "message": .optionalString(status.message),
        "source": uuid == nil ? "SOURCE_MASTER" : "SOURCE_EXECUTOR", "uuid": .optionalString(uuid),
        "agent_id": node.map(JSONValue.mesosID) ?? .null, "container_status": network ?? .null,
        "timestamp": .ratio(now.milliseconds, per: 1000),
      ]
      return ["type": "UPDATE", "update": ["status": fields.withoutNulls]]
    case .error(let message): return ["type": "ERROR", "error": ["message": .string(message)]]
    case .heartbeat: return ["type": "HEARTBEAT"]
    }
  }
}

extension Offer {
  fileprivate func json(for framework: String, role: String) -> JSONValue {
    let attributes = nodeLabels.sorted { $0.key < $1.key }.map { name, value -> JSONValue in
      ["name": .string(name), "type": "TEXT", "text": ["value": .string(value)]]
    }
    return [
      "id": .mesosID(id), "framework_id": .mesosID(framework), "agent_id": .mesosID(node),
      "hostname": .string(node), "resources": resources.resourcesJSON(allocatedTo: role),
      "attributes": .array(attributes), "allocation_info": ["role": .string(role)],
    ]
  }
}
