<cib crm_feature_set="3.14.0" validate-with="pacemaker-3.8" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive class="ocf" id="A" provider="pacemaker" type="Dummy"/>
      <primitive class="ocf" id="B" provider="pacemaker" type="Dummy"/>
      <primitive class="stonith" id="F1" type="fence_xvm"/>
    </resources>
    <constraints/>
  </configuration>
  <status/>
</cib>
