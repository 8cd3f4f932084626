package stage

import "net/netip"

// HelperAddresses returns the addresses from which the processes of Setup and Disturb are connected to anything, as far as the system knows them.
func (c *Commands) HelperAddresses() (all []string) {
	for _, g := range c.helpers {
		if g, ok := g.(interface{ LocalAddresses() []netip.AddrPort }); ok {
			for _, address := range g.LocalAddresses() {
				all = append(all, address.String())
			}
		}
	}
	return all
}
