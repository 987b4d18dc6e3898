package membership

import (
	"reflect"
	"testing"
)

// A field that Equal overlooks would keep a change of that field from the lease.
func TestLeaseTerms_EqualComparesEveryField(t *testing.T) {
	var terms LeaseTerms
	var check func(name string, v reflect.Value)
	check = func(name string, v reflect.Value) {
		defer v.SetZero()
		switch v.Kind() {
		case reflect.Struct:
			for i := range v.NumField() {
				check(name+"."+v.Type().Field(i).Name, v.Field(i))
			}
			return
		case reflect.Bool:
			v.SetBool(true)
		case reflect.Pointer:
			v.Set(reflect.New(v.Type().Elem()))
		case reflect.Slice:
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		case reflect.Map:
			v.Set(reflect.MakeMap(v.Type()))
			v.SetMapIndex(reflect.Zero(v.Type().Key()), reflect.Zero(v.Type().Elem()))
		default:
			v.Set(reflect.ValueOf(1).Convert(v.Type()))
		}
		if same := terms; terms.Equal(LeaseTerms{}) || !terms.Equal(same) {
			t.Errorf("Equal does not compare %s correctly", name)
		}
	}
	check("LeaseTerms", reflect.ValueOf(&terms).Elem())
}
