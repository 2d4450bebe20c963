-- The entry points that haproxy calls. A request gets its backend last, so any error fails it.

local Request = require("request")
local backends = require("backends")
local budget = require("budget")
local data = require("data")
local filters = require("filters")
local locations = require("locations")
local rate_limit = require("rate_limit")
local response = require("response")
local routes = require("routes")
local snippet_filters = require("snippet_filters")
local url = require("url")
require("body_limit")
require("deadline")

-- The filters that only this script adds to a request.
local BLOCK = {{"respond", {status = 503}}}
local ADD_SLASH = {
  {"redirect", {status = 301, location = "$scheme://$http_host$uri/$is_args$args"}},
}
local REQUIRE_HTTPS = {{"require_https"}}

local NON_IDEMPOTENT = {POST = true, LOCK = true, PATCH = true}

-- Sets the headers that differ from those of haproxy's own rules.
local function set_default_headers(request)
  local txn, nginx = request.txn, request.owner.nginx
  if request.owner.forwarders[1] then
    request:set_header("x-real-ip", request.client)
    request:set_header("x-forwarded-for", request.client)
    request:set_header("x-forwarded-proto", request.scheme)
    request:set_header("x-forwarded-port", request:expand("$pass_port"))
  end
  if not nginx then return end
  for name in pairs(nginx.keeps_underscores and {} or request:headers()) do
    if name:find("[^%w-]") then request:set_header(name, "") end
  end
  request:set_header("x-request-id", request:expand("$req_id"))
  request:set_header("x-scheme", request.scheme)
  request:set_header("x-forwarded-scheme", request.scheme)
  request:set_header("x-original-forwarded-for", txn:get_var("txn.sent_for") or "")
  request:set_header("x-original-forwarded-host", txn:get_var("txn.sent_host") or "")
  request:edit_response("remove", "server")
  if nginx.hsts and request.listener == "https" then
    request:edit_response("set", "strict-transport-security", nginx.hsts).is_of_location = true
    -- haproxy adds the header to its own error responses.
    txn:set_var("txn.hsts", nginx.hsts)
  end
end

-- Returns the lists of filters that apply to the request, each with its owner.
local function stages_of(request, route, needs_slash)
  local stages, own = {}, route.owner
  local function add(owner, list, is_server)
    if not list[1] then return end
    table.insert(stages, {owner = owner, filters = list, is_server = is_server})
  end
  local function add_policy(owner, list)
    if owner.requires_https then add(owner, REQUIRE_HTTPS) end
    add(owner, list)
  end
  -- ingress-nginx redirects to or from "www." before any check.
  local is_redirect = own.nginx and route.filters[1] and route.filters[1][1] == "redirect"
  if route.challenge or is_redirect then
    return {{owner = own, filters = route.filters, is_server = is_redirect}}
  end
  for _, host in ipairs(request.hosts) do
    for _, name in ipairs(data.host_owners[host] or {}) do
      local owner = data.owners[name]
      if routes.serves({host = host, owner = owner}, request) then
        add(owner, owner.host_filters, true)
      end
    end
    if host == route.host then break end
  end
  if needs_slash then add(own, ADD_SLASH) end
  for _, location in ipairs(locations.find(request, route)) do
    if location.blocked then add(own, BLOCK) end
    add_policy(location.owner, location.owner.restrictions)
  end
  add_policy(own, own.filters)
  add(own, route.filters)
  add(own, own.forwarding_filters)
  return stages
end

-- Runs the remaining filters, and forwards the request unless one of them returns a response: a
-- status, and optionally headers and a body.
local function proceed(request)
  local route = request.route
  while request.stages[1] do
    local stage = request.stages[1]
    request:select_owner(stage.owner)
    stage.done = (stage.done or 0) + 1
    local entry = stage.filters[stage.done]
    if stage.done == #stage.filters then table.remove(request.stages, 1) end
    request.is_in_server = stage.is_server
    budget.count(request, 1)
    local result = filters[entry[1]](request, entry[2])
    if result then
      -- Locations inherit the address rules of the server block.
      if stage.is_server and entry[1] ~= "address_rules" then request:leave_location() end
      if result.is_sign_in and stage.owner.nginx then
        request:leave_location()
        request.added_edits, request.expiry_edits = nil, nil
      end
      return result
    end
  end
  request:select_owner(route.owner)
  if route.deadline then request.txn:set_var("txn.deadline", route.deadline) end
  local backend = request.proxy_backend or backends.choose(request, route)
  if backend then return request:forward(backend) end
  -- Gateway API specifies 500 for HTTP, and UNAVAILABLE, which is 503, for gRPC.
  local is_grpc = (request:header("content-type") or ""):find("^application/grpc")
  return {route.listener and not is_grpc and 500 or 503}
end

-- Returns the response to a request that matches no route.
local function unmatched(request)
  local nginx = routes.default_server(request) or {body_bytes = 0}
  local hsts = request.listener == "https" and nginx.hsts or nil
  local headers = {["strict-transport-security"] = hsts}
  local length = tonumber(request:header("content-length")) or 0
  if nginx.body_bytes > 0 and length > nginx.body_bytes then return {413, headers} end
  return {404, headers, body = "No Ingress matches.\n"}
end

local function handle(request)
  if #request.host > 255 then return {400} end
  local has_dot_segment = request.txn:get_var("txn.has_dot_segment")
  if has_dot_segment then
    -- The backend gets the resolved path, so that it cannot read another one than was checked.
    request.path = url.remove_dot_segments(request.path)
    if not request.path then return {400} end
    request.target = request.path .. request.query
  end
  local route, needs_slash = routes.find(request, request.path)
  local is_nginx = route and route.is_nginx
  if has_dot_segment and not is_nginx or is_nginx and request.path:find("%%00") then
    return {400}
  end
  local bypassed = routes.find_bypassed(request, route)
  request.route, request.routed_path, request.filters = route, request.path, filters
  if route then
    request:select_owner(route.owner)
    if route.series then request.txn:set_var("txn.series", route.series) end
    if route.owner.log then request:log() end
  end
  if request.has_failed then return {503} end
  if bypassed then return {bypassed.blocked and 503 or 400} end
  if not route then return unmatched(request) end
  set_default_headers(request)
  request.stages = stages_of(request, route, needs_slash)
  return request.has_failed and {503} or proceed(request)
end

local function finish(request, result)
  if result == rate_limit.PAUSE then return request.txn:set_priv(request) end
  if result then request:respond(result[1], result[2], result.body) end
end

core.register_action("route", {"http-req"}, function(txn)
  local request = Request.new(txn)
  finish(request, handle(request))
end)

local function paused_request(txn)
  local request = txn:get_priv()
  request.txn = txn
  return request
end

core.register_action("check_limit", {"http-req"}, function(txn)
  local request = paused_request(txn)
  request.is_within_limit = rate_limit.admit(request)
end)

core.register_action("resume", {"http-req"}, function(txn)
  local request = paused_request(txn)
  finish(request, not request.is_within_limit and {503} or proceed(request))
end)

core.register_action("join_forwarded_for", {"http-req"}, function(txn)
  txn:set_var("txn.sent_for", table.concat(txn.http:req_get_headers()["x-forwarded-for"], ", ", 0))
end)

-- For a client without an affinity cookie, ingress-nginx tries no endpoint twice.
local function has_tried_all_endpoints(request, status)
  local txn, retries = request.txn, request.owner.retries
  return retries and request.affinity and not request.affinity.server
    and response.is_one_of(status, retries.statuses)
    and (retries.has_all_methods or not NON_IDEMPOTENT[request:method():upper()])
    and txn.c:nbsrv(txn.f:be_name()) < retries.tries
end

core.register_action("edit_response", {"http-res"}, function(txn)
  local request, status = paused_request(txn), txn.f:status()
  local affinity, server, cookie = request.affinity, txn.f:srv_name(), nil
  if affinity and server ~= affinity.server then
    cookie = affinity.name .. "=" .. server .. affinity.attributes
  end
  if has_tried_all_endpoints(request, status) then
    return request:respond(502, {["set-cookie"] = cookie})
  end
  if response.is_one_of(status, request.custom_errors) then
    local challenge = status == 401 and txn.f:res_fhdr("www-authenticate") or nil
    return request:respond(status, {["set-cookie"] = cookie, ["www-authenticate"] = challenge})
  end
  response.edit(response.headers_of_backend(txn.http), status, request:final_response_edits())
  txn:unset_var("txn.hsts")
  if cookie then txn.http:res_add_header("set-cookie", cookie) end
end)

core.register_cli({"show", "invalid-patterns"}, "list the invalid patterns", function(applet)
  for _, list in ipairs({routes.patterns, snippet_filters.patterns, backends.patterns}) do
    for _, pattern in ipairs(list) do
      local message = not pattern.is_plain and pattern:error()
      if message then
        local line = ("%s the pattern %s is invalid: %s"):format(
          pattern.owner.name, pattern.text:sub(1, 200), message:sub(1, 200))
        applet:send(line:gsub("%c", " ") .. "\n")
      end
    end
  end
end)
