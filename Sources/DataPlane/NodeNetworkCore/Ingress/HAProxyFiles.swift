import Base
import NetworkModel

/// The files from which haproxy 2.6 or later serves a `RouteTable`. They name each other relative
/// to their folder. Hosts and paths stand only in a map and a list, never in the configuration.
public struct HAProxyFiles {
  private let table: RouteTable
  private let endpoints: BackendEndpoints
  private let hasIPv6: Bool

  public static let configurationName = "haproxy.cfg"
  /// This certificate is shown where no Ingress has one.
  public static let fallbackCertificate = "fallback.pem"
  /// haproxy shuts itself into this folder, which holds nothing but a socket.
  public static let jail = "jail"
  /// This variable of the environment names the socket at which haproxy takes commands.
  public static let socketVariable = "ADMIN_SOCKET"
  /// So many of the longest names fit into a line of haproxy's list of certificates.
  private static let exceptionsMax = 250

  public init(_ table: RouteTable, endpoints: BackendEndpoints, hasIPv6: Bool) {
    (self.table, self.endpoints, self.hasIPv6) = (table, endpoints, hasIPv6)
  }

  public var all: [(name: String, text: String)] {
    let sections = [Self.settings, listeners, forwarding, routing, Self.ownBackends] + backends
    return [
      ("routes.map", routes), ("certificates.list", certificates),
      (Self.configurationName, sections.joined(separator: "\n\n") + "\n"),
    ]
  }

  /// Returns a configuration that is valid exactly if haproxy can load this certificate.
  public static func trial(ofCertificate file: String) -> String {
    "frontend trial\n  timeout client 1s\n  bind unix@trial.sock ssl crt \(file)\n"
  }

  // MARK: - The configuration

  private static let settings = """
    # Keelson writes this file at each reload. Endpoints change in between, by admin.sock.
    global
      user haproxy
      group haproxy
      chroot \(jail)
      stats socket "unix@${\(socketVariable)-admin.sock}" mode 600 level admin expose-fd listeners
      fd-hard-limit 100000
      # Else the kernel would let us share a port with somebody else's haproxy.
      noreuseport
      ssl-default-bind-options ssl-min-ver TLSv1.2

    defaults
      mode http
      balance roundrobin
      option idle-close-on-response
      option redispatch 1
      retries 3
      retry-on conn-failure empty-response
      timeout connect 3s
      timeout http-request 30s
      timeout http-keep-alive 75s
      timeout client 5m
      timeout server 5m
      timeout client-fin 30s
      timeout tunnel 1h
    """

  private var listeners: String {
    let families = [("0.0.0.0", "")] + (hasIPv6 ? [("[::]", " v6only")] : [])
    let binds = families.map { address, option in
      """
        bind \(address):\(table.ports.http)\(option)
        bind \(address):\(table.ports.https)\(option) ssl crt-list certificates.list alpn h2,http/1.1
      """
    }
    return """
      frontend ingress
      \(binds.joined(separator: "\n"))
        bind unix@\(Self.jail)/relay.sock name relay user haproxy mode 600
      """
  }

  private var forwarding: String {
    #"""
      acl relayed so_name -m str relay
      # A backend might read these as another host or path than the one that was matched.
      http-request deny deny_status 400 if { req.fhdr(host) -m reg '[/?*,@[:space:]]' }
      http-request deny deny_status 400 if { path -i -m reg '(/|%2f)(\.|%2e){1,2}(/|%2f|;|$)' }
      http-request del-header Forwarded
      http-request del-header Proxy
      http-request set-header X-Forwarded-For %[src] if !relayed
      http-request set-header X-Real-IP %[src] if !relayed
      http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)] if !relayed
      http-request set-header X-Forwarded-Port %[dst_port] if !relayed
      http-request set-header X-Forwarded-Host %[req.fhdr(host)]
      http-request disable-l7-retry if !METH_GET
      # After a reload, a kept-alive connection brings one more request to the old process. Its
      # rules and endpoints may be long gone by then, so the newest process decides.
      http-request allow if { stopping }
    """#
  }

  private var routing: String {
    let port = table.ports.https == 443 ? "" : ":\(table.ports.https)"
    let route = "http-request set-var(txn.route,ifnotset)"
    return #"""
        http-request set-var(txn.host) 'req.fhdr(host),lower,regsub("\.?(:\d*)?$","")'
        http-request set-var(txn.wildcard) 'var(txn.host),regsub("^[^.]+\.","*.")'
        http-request set-var(txn.path) path,concat(/?)
        \#(route) var(txn.host),concat(,txn.path),map_beg(routes.map)
        \#(route) var(txn.wildcard),concat(,txn.path),map_beg(routes.map)
        \#(route) var(txn.path),map_beg(routes.map)
        \#(route) str(?),concat(,txn.host),map_str(routes.map)
        \#(route) str(?),concat(,txn.wildcard),map_str(routes.map)
        \#(route) str(?),map_str(routes.map)
      \#(table.targets.contains { $0.value.backend == nil } ? Self.blocking : "")
        acl plain req.hdr(X-Forwarded-Proto) -m str http
        acl redirects var(txn.route) -m end +redirect
        http-request redirect prefix https://%[var(txn.host)]\#(port) code 308 if plain redirects
        use_backend successor if { stopping }
        use_backend %[var(txn.route),field(1,+)]
        default_backend unmatched
      """#
  }

  /// Rules that also apply a route without a backend to other spellings of its path. The route may
  /// stand for an access restriction, and most backends read `//%61dmin` as `/admin`.
  private static let blocking = #"""
      http-request set-var(txn.decoded) 'path,regsub("%(?![0-9a-f]{2})|%00","%25",gi),url_dec'
      http-request set-var(txn.clean) 'var(txn.decoded),regsub("(;[^/]*)?/+","/",g),concat(/?)'
      http-request set-var(txn.meant,ifnotset) var(txn.host),concat(,txn.clean),map_beg(routes.map)
      http-request set-var(txn.meant,ifnotset) var(txn.wildcard),concat(,txn.clean),map_beg(routes.map)
      http-request set-var(txn.meant,ifnotset) var(txn.clean),map_beg(routes.map)
      http-request set-var(txn.route) var(txn.meant) if { var(txn.meant),field(1,+) -m str unavailable }
    """#

  private static let ownBackends = #"""
    backend successor
      option http-server-close
      server newest unix@/relay.sock

    backend unmatched
      http-request return status 404 content-type text/plain string "No Ingress matches.\n"

    backend unavailable
    """#

  private var backends: [String] {
    table.backends.map(ServerList.init).sorted { $0.name < $1.name }.map {
      $0.section(with: endpoints[$0.backend] ?? [:])
    }
  }

  // MARK: - The lists

  /// A key stands before those that begin it, so that the first match is also the longest.
  private var routes: String {
    table.targets.sorted { $0.key > $1.key }.map { key, target in
      let backend = target.backend.map { ServerList($0).name } ?? "unavailable"
      return "\(key) \(backend)\(target.redirectsToHTTPS ? "+redirect" : "")\n"
    }.joined()
  }

  /// The first line is for clients that no other line serves. A certificate is shown only for the
  /// hosts that its Ingress names, whichever names it has itself.
  private var certificates: String {
    let named = table.certificates.filter { !$0.key.isEmpty }.sorted { $0.key < $1.key }
    let precise = named.map(\.key).filter { !$0.hasPrefix("*") }
    let byWildcard = Dictionary(grouping: precise) { "*" + String($0.drop { $0 != "." }) }
    let lines = named.map { host, file in
      // haproxy would prefer a wildcard's elliptic key to a precise host's RSA key.
      let exceptions = (byWildcard[host] ?? []).filter { table.certificates[$0] != file }
      return "\(file) \(host)\(exceptions.prefix(Self.exceptionsMax).map { " !\($0)" }.joined())\n"
    }
    return "\(table.certificates[""] ?? Self.fallbackCertificate) !*\n" + lines.joined()
  }
}
