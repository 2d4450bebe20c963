public import Base
import NetworkModel

/// The files from which haproxy 2.6 or later serves a `RouteTable`. They refer to each other by
/// relative path. Routes and filters are data for a fixed Lua script, in `Scripts/`. Only validated
/// names and numbers appear in the configuration.
public struct HAProxyFiles {
  private let table: RouteTable
  private let endpoints: BackendEndpoints
  private let hasIPv6: Bool
  private let clusterRanges: [IPRange]

  public static let configurationName = "haproxy.cfg"
  public static let fallbackCertificate = "fallback.pem"
  /// haproxy uses this directory as its root. It contains only sockets.
  public static let jail = "jail"
  /// The socket to which haproxy's Lua script sends password checks.
  public static let proxySocket = "\(jail)/proxy.sock"
  /// The admin command that prints the Ingress record and an error for each invalid path pattern.
  public static let patternsCommand = "show invalid-patterns"
  public static let socketVariable = "ADMIN_SOCKET"
  /// The maximum number of hosts that are excluded from a wildcard certificate. This many names of
  /// maximum length fit on one line of haproxy's certificate list.
  private static let exceptionsMax = 250

  public init(
    _ table: RouteTable, endpoints: BackendEndpoints, hasIPv6: Bool, clusterRanges: [IPRange]
  ) {
    (self.table, self.endpoints, self.hasIPv6) = (table, endpoints, hasIPv6)
    self.clusterRanges = clusterRanges
  }

  public var all: [(name: String, text: String)] {
    var sections = [
      Self.settings, "defaults\n" + Self.defaults, listeners, Self.routing, Self.builtInBackends,
    ]
    if table.usesExternalAuth { sections.append(Self.authentication) }
    let internalRanges: String = clusterRanges.map { "\($0)\n" }.joined()
    sections += backends
    let proxies: String = table.trustedProxies.map { "\($0)\n" }.joined()
    let generated: [(name: String, text: String)] = [
      ("cluster.list", internalRanges),
      ("data.lua", "return \(LuaLiteral.text(of: table.luaData))\n"), ("hosts.map", hosts),
      ("proxies.list", proxies), ("certificates.list", certificates),
      (Self.configurationName, sections.joined(separator: "\n\n") + "\n"),
    ]
    let scripts = embeddedFiles.map { (name: $0.key, text: $0.value) }
    return scripts.sorted { $0.name < $1.name } + generated
  }

  /// Returns a configuration that is valid if and only if haproxy can load this certificate.
  public static func validationConfiguration(of file: String, isAuthority: Bool) -> String {
    let options = isAuthority ? "crt \(fallbackCertificate) verify required ca-file" : "crt"
    return "frontend trial\n  timeout client 1s\n  bind unix@trial.sock ssl \(options) \(file)\n"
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
      lua-prepend-path ./?.lua
      lua-load-per-thread router.lua
    """

  private static let defaults = """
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
    let binds = table.listeners.flatMap { listener in
      let tls = listener.usesTLS ? " ssl crt-list certificates.list alpn h2,http/1.1" : ""
      return families.map {
        "bind \($0):\(listener.port)\($1) name \(table.name(of: listener))\(tls)"
      }
    }
    var lines =
      ["frontend ingress"] + binds + [
        "bind unix@\(Self.jail)/relay.sock name relay user haproxy mode 600",
        "tcp-request connection expect-proxy layer4 if { src -f proxies.list }",
      ]
    if table.logsAccess { lines += Self.logging }
    return lines.joined(separator: "\n  ")
  }

  private static let logging = [
    "log fd@3 len 4000 format raw local0", "option dontlognull",
    "log-format '%[var(txn.log)] status=%ST bytes=%B ms=%Ta backend=%b endpoint=%si'",
    "tcp-request content set-log-level silent",
    "error-log-format 'access client=%ci error=%[fc_err]'",
  ]

  private static let routing = #"""
      acl relayed so_name -m str relay
      # A backend might read these as another host or path than the one that was matched.
      http-request deny deny_status 400 if { req.fhdr(host) -m reg '[/?*,@#\\[:space:]]' }
      http-request deny deny_status 400 if { path -i -m reg '(/|%2f)(\.|%2e){1,2}(/|%2f|;|$)' }
      http-request del-header Forwarded
      http-request del-header Proxy
      http-request set-header X-Forwarded-For %[src] if !relayed
      http-request set-header X-Real-IP %[src] if !relayed
      http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)] if !relayed
      http-request set-header X-Forwarded-Port %[dst_port] if !relayed
      http-request set-header X-Forwarded-Host %[req.fhdr(host)]
      http-request disable-l7-retry if !METH_GET
      http-request set-var(txn.listener) so_name if !relayed
      http-request set-var(txn.listener) req.fhdr(Keelson-Listener) if relayed
      http-request set-var(txn.listener,ifnotset) req.fhdr(X-Forwarded-Proto) if relayed
      # After a reload, a keep-alive connection brings one more request to the old process. Its
      # rules and endpoints may be out of date, so the newest process routes the request.
      http-request set-var(txn.backend) str(successor) if { stopping }
      acl routed var(txn.backend) -m found
      http-request set-header Keelson-Listener %[var(txn.listener)] if routed
      http-request allow if routed
      http-request del-header Keelson-Listener
      http-request set-var(txn.host) 'req.fhdr(host),lower,regsub("\.?(:\d*)?$","")'
      http-request set-var(txn.backend) var(txn.listener),concat(/,txn.host),map_str(hosts.map)
      http-request allow if routed
      http-request lua.route
      http-request set-header Host %[var(txn.new_host)] if { var(txn.new_host) -m found }
      http-response lua.edit_response if { var(txn.edits_response) -m found }
      use_backend %[var(txn.backend)]
      default_backend failed
    """#

  private static let builtInBackends = #"""
    backend successor
      option http-server-close
      server newest unix@/relay.sock

    # The script has failed, so the request may not have passed its access checks.
    backend failed
      http-request return status 500
    """#

  /// The sections that forward the script's requests to authentication services.
  private static let authentication = #"""
    resolvers host
      parse-resolv-conf

    frontend authentication
      bind unix@\#(jail)/auth.sock user haproxy mode 600
      http-request set-var(txn.backend) req.fhdr(Keelson-Backend)
      http-request set-var(txn.sni) req.fhdr(Keelson-Host)
      http-request set-var(txn.port) req.fhdr(Keelson-Port)
      http-request del-header Keelson- -m beg
      http-request set-header Keelson-Subrequest true
      use_backend %[var(txn.backend)]
      default_backend external

    backend external
      http-request set-var(txn.address) var(txn.sni),ipmask(32)
      http-request do-resolve(txn.address,host,ipv4) var(txn.sni) if !{ var(txn.address) -m found }
      http-request return status 502 if !{ var(txn.address) -m ip 0.0.0.0/0 }
      # The author of an Ingress must not reach services that only the node itself may use.
      http-request return status 502 if { var(txn.address) -m ip 0.0.0.0/8 127.0.0.0/8 169.254.0.0/16 }
      # Connections from the node to its pods would bypass their NetworkPolicies.
      http-request return status 502 if { var(txn.address) -m ip -f cluster.list }
      http-request set-dst var(txn.address)
      http-request set-dst-port var(txn.port)
      http-request return status 502 if { dst_is_local } { dst_port 30000:32767 }
      no option redispatch
      retries 0
      use-server plain if { var(txn.backend) -m str http }
      server plain 0.0.0.0:0 weight 0
      server tls 0.0.0.0:0 ssl sni var(txn.sni) verify required ca-file @system-ca
    """#

  private var backends: [String] {
    let defaults = """
      defaults services
      \(Self.defaults)
        http-request set-timeout server var(txn.timeout) if { var(txn.timeout) -m found }
        http-request set-timeout tunnel var(txn.timeout) if { var(txn.timeout) -m int gt 3600000 }
      """
    return [defaults]
      + table.backends.map(table.servers).sorted { $0.name < $1.name }.map {
        $0.backendSection(with: endpoints[$0.backend] ?? [:])
      }
  }

  // MARK: - The lists

  /// The map of the hosts that haproxy routes without the Lua script.
  private var hosts: String {
    table.directHosts.map { "\($0.listener)/\($0.host) \($0.backend.name)\n" }.joined()
  }

  /// The certificate list. The first line is the default. A certificate is served only for the
  /// hosts in its Ingress, regardless of the names that it contains.
  private var certificates: String {
    let named = table.certificates.filter { !$0.key.isEmpty }.sorted { $0.key < $1.key }
    let exactHosts = named.map(\.key).filter { !$0.hasPrefix("*") }
    let byWildcard = Dictionary(grouping: exactHosts) { "*" + String($0.drop { $0 != "." }) }
    let lines = named.map { host, file in
      // Exclude from a wildcard the hosts that have another certificate. haproxy would otherwise
      // prefer a wildcard's ECDSA key to an exact host's RSA key.
      let exceptions = (byWildcard[host] ?? []).filter { table.certificates[$0] != file }
      return "\(file) \(host)\(exceptions.prefix(Self.exceptionsMax).map { " !\($0)" }.joined())\n"
    }
    return "\(table.certificates[""] ?? Self.fallbackCertificate) !*\n" + lines.joined()
  }
}
