/**
 * Public interface of auth/: authentication and accounts. login/ decides who a client is, for every listener. It goes
 * by the configuration, by signed JWTs (claims/ and operator/), or by the answer of an external service (callout/).
 * accounts/ keeps the list of the accounts to which users belong.
 *
 *     listener or console ─▶ attempt ─▶ proofs ─▶ decide(rules, proofs) ─▶ an identity, a reason, or a missing proof
 *
 * A listener knows its wire and nothing about users. It hands an attempt to its authenticator
 * (login/authenticators.ts), which verifies the signatures in it and calls the pure function of login/decide.ts. When
 * that needs something slow, such as a bcrypt comparison, an account's claims or a callout's answer, it returns that
 * need. The authenticator fetches the proof and asks again, with the rules that are in force by then. Only a user's
 * first login after a start needs bcrypt (login/secrets.ts), and a reload checks connected clients again
 * (server/login-review.ts).
 *
 * The client's node enforces the resulting permissions (server/rights/permissions.ts) on each publish and subscribe,
 * and before each delivery. Whatever a client causes to be published passes router/publish-gate.ts, even if the MQTT
 * broker does it later. So a session's record names its login, without any secret (login/past-logins.ts). What the
 * server itself sends passes no gate, and router/reach.ts says whether that may reach a service.
 */
export { AccountRegistry, SharedSubjects } from './accounts/index.ts';
export { CalloutInquiry, type CalloutRefusal } from './callout/index.ts';
export { Authenticators } from './login/index.ts';
export { OperatorMode } from './operator/index.ts';
