import JSON
import DNS

extension ResolverConfiguration {
  init(_ reader: PodReader) throws(PodError) {
    self.init()
    servers = try reader["nameservers"].textList()
    searches = try reader["searches"].textList()
    options = try reader["options"].list().map { option throws(PodError) in
      let (name, value) = (
        try option["name"].requiredText(), try option["value"].optionalText() ?? ""
      )
      return value.isEmpty ? name : "\(name):\(value)"
    }
  }
}
