-- A user's regular expression. PCRE2 both validates and matches it, as in nginx.

local budget = require("budget")
local url = require("url")

local Pattern = {}
Pattern.__index = Pattern

local BYTES_MAX = 1024
-- A match that exceeds a limit is repeated with the next one, which costs more of the budget.
local STEP_LIMITS = {1000, 16000, 200000}
-- One step can scan the whole text, and a match cannot be interrupted.
local SCANNED_BYTES_MAX = 128000000

-- The syntax that can change the meaning of a parenthesis, a bracket or an earlier character.
local SPECIAL_SYNTAX = {"\\[QEc]", "%(%?[#C]", "%(%*", "%(%?[%a^-]*x"}

-- Returns lowercase text with which every match begins. The pattern need not be valid.
local function literal_start(text)
  if #text > BYTES_MAX then
    return text:find("|", 1, true) and "" or literal_start(text:sub(1, 200)):sub(1, -2)
  end
  for _, syntax in ipairs(SPECIAL_SYNTAX) do
    if text:find(syntax) then return "" end
  end
  local top_level = text:gsub("\\.", "_"):gsub("%[:%^?%a+:%]", "_"):gsub("%[%^?.[^%]]*%]", "_")
  if top_level:gsub("%b()", "_"):find("|", 1, true) then return "" end
  local start, following = text:match("^%^?([%w/_~%%@:,=&!';-]*)(.?)")
  return (following:find("[*?{]") and start:sub(1, -2) or start):lower()
end

-- `mode` is one of:
--   "whole"   the whole text must match, with case
--   "start"   the start of the text must match, without case
--   "nginx"   like "start", but only the first of the top-level alternatives is anchored
--   "~", "~*" any part of the text must match, with or without case
function Pattern.new(text, mode, owner)
  local is_search = mode == "~" or mode == "~*"
  local start = is_search and "" or literal_start(text)
  local body = "(?:" .. text .. "\\E)" .. (mode == "whole" and "$" or "")
  if mode == "nginx" and start == "" then body = "[\\s\\S]*?(?:^" .. text .. "\\E)" end
  if is_search then body = "[\\s\\S]*?" .. body end
  return setmetatable({
    text = text, start = start, body = body, owner = owner,
    has_case = mode == "whole" or mode == "~",
    is_plain = mode ~= "whole" and start == text:lower(), compiled = {},
  }, Pattern)
end

-- Returns the reason why the pattern is invalid, or false.
function Pattern:error()
  if self.message == nil then
    local message = #self.text > BYTES_MAX and "it is longer than " .. BYTES_MAX .. " bytes"
    for _, text in ipairs({self.text, "(?!" .. self.body .. ")"}) do
      if message then break end
      local is_valid, result = Regex.new(text, true)
      message = not is_valid and result:gsub("^regex '.*' is invalid %((.*)%)%s*$", "%1")
    end
    self.message = message
  end
  return self.message
end

-- Patterns are compiled at their first use, so that they do not delay a reload.
function Pattern:run(limit, group, text)
  local key = group .. limit
  if self.compiled[key] == nil then
    local source = "(*LIMIT_MATCH=" .. limit .. ")^" .. group .. self.body .. ")"
    local is_valid, regex = Regex.new(source, self.has_case)
    self.compiled[key] = is_valid and regex
  end
  return self.compiled[key] and self.compiled[key]:exec(text)
end

-- Returns whether the text matches. If that cannot be decided, fails the request and returns true.
function Pattern:matches(request, text)
  if text:sub(1, #self.start):lower() ~= self.start then return false end
  if self.is_plain then return true end
  for index, limit in ipairs(STEP_LIMITS) do
    local steps = index == 1 and 200 + #text or limit * (1 + #text // 64)
    if limit * #text > SCANNED_BYTES_MAX or not budget.charge(request, self.owner, steps)
      or self:error() then
      break
    end
    -- haproxy reports an exceeded limit as a mismatch, so each result needs a match of its own.
    if self:run(limit, "(?!", text) then return false end
    if not budget.charge(request, self.owner, steps) then break end
    if self:run(limit, "(?:", text) then return true end
  end
  if not self.message then budget.report(self.owner) end
  request.has_failed = true
  return true
end

-- Returns the whole match and the groups for a text that matches. Regex.match would stop at the
-- first unmatched group. The groups of a decoded path are encoded again for use in a URL.
function Pattern:groups(request, text, is_decoded)
  local source, groups = (self.has_case and "^" or "(?i)^") .. self.body .. ".*", {}
  local list = ("0123456789"):gsub(".", "\\%0\1")
  assert(not text:find("\1", 1, true), "the text contains the separator of the groups")
  for group in (request.txn.c:regsub(text, source, list) or ""):gmatch("([^\1]*)\1") do
    groups[#groups + 1] = is_decoded and url.escape(group) or group
  end
  return groups
end

return Pattern
