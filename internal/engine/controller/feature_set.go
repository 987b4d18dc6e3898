package controller

import "gpcs/internal/cib"

// Unlike Pacemaker's DC, the gpcs DC leaves the CIB's crm_feature_set unchanged. A lower value would misstate what the
// configuration may contain. A higher value would make the Pacemaker release that wrote the CIB refuse it after a
// migration back.

// featureSetChanges returns the operation that sets a missing feature set, or nil.
func (c *Controller) featureSetChanges() []cib.Op {
	if cib.FeatureSet(c.doc) != "" || c.cfg.FeatureSet == "" {
		return nil
	}
	return []cib.Op{modify(cib.NewElement("cib", "crm_feature_set", c.cfg.FeatureSet))}
}
