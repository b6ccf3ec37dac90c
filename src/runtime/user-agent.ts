/** For every request that Synod sends. Firewalls such as AWS WAF refuse one without this header. */
export const USER_AGENT = { 'user-agent': 'synod' } as const;
